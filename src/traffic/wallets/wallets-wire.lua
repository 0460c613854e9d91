-- Time, HTTP and JSON-RPC for the parts below. HAProxy's Lua has no library for them that can wait.

local function now()
  local time = core.now()
  return time.sec * 1000 + time.usec // 1000
end

local function age(ms) return math.abs(now() - ms) end

-- HAProxy's truth values are numbers before version 3.1.
local function is(value) return value == true or value == 1 end

local function set_of(words)
  local set = {}
  for word in words:gmatch("%S+") do set[word] = true end
  return set
end

local function server(backend, name) return core.backends[backend].servers[name] end

local answerBytesMax, pieceBytes = 4194304, 8192

-- A peer has `host` and `port`, or the `path` of a socket, and a `timeoutMs`. It keeps its connection until `hang_up`.
local function hang_up(peer)
  if peer.socket then peer.socket:close() end
  peer.socket = nil
end

local function connect(peer)
  if peer.path then return peer.socket:connect("unix@" .. peer.path) end
  return peer.socket:connect(peer.host, peer.port)
end

-- Sends a request. Returns the status and the headers of the answer, or nothing.
local function post(peer, path, body, headers)
  if peer.socket == nil then
    peer.socket = core.tcp()
    peer.socket:settimeout(peer.timeoutMs / 1000)
    if not connect(peer) then return end
  end
  peer.socket:send("POST " .. path .. " HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
    .. (headers or "") .. "Content-Length: " .. #body .. "\r\n\r\n" .. body)
  local status, named = tonumber((peer.socket:receive("*l") or ""):match("^HTTP/1%.%d (%d+)")), {}
  for _ = 1, status and 100 or 0 do
    local line = peer.socket:receive("*l")
    if line == nil then return elseif line == "" then return status, named end
    local name, value = line:match("^([^:]+): *(.*)")
    if name then named[name:lower()] = value end
  end
end

-- HAProxy 2.6 and 3.0 never refill a Lua socket whose buffer was full, because reading from it does not wake its stream.
-- Another task wakes it: by a second `connect` before 2.8, which later versions refuse, and by a short timeout since then.
local starving = setmetatable({}, { __mode = "k" })

local function wake_starving()
  local peers = {}
  for peer in pairs(starving) do peers[#peers + 1] = peer end
  for _, peer in ipairs(peers) do
    local socket = peer.socket
    if socket and starving[peer] and not pcall(connect, peer) then
      socket:settimeout(0.001)
      socket:settimeout(peer.timeoutMs / 1000)
    end
  end
  core.msleep(#peers > 0 and 1 or 20)
end

-- Gives the answer's body to `take`, piece by piece. Returns whether all of it came, and `take` refused none.
local function read_pieces(peer, headers, take)
  local bytes = 0
  local function receive(what)
    starving[peer] = bytes >= pieceBytes or nil
    -- Its next answer might starve too.
    if starving[peer] then headers["connection"] = "close" end
    local text = peer.socket:receive(what)
    starving[peer], bytes = nil, bytes + #(text or "") + 2
    return text
  end
  local function read(size)
    while size > 0 do
      local piece = receive(math.min(size, pieceBytes))
      if piece == nil or piece == "" or take(piece) == false then return false end
      size = size - #piece
    end
    return true
  end
  if headers["transfer-encoding"] == nil then return read(tonumber(headers["content-length"]) or 0) end
  repeat
    local size = tonumber((receive("*l") or ""):match("^%x+") or "", 16)
    if not (size and read(size) and receive("*l")) then return false end
  until size == 0
  return true
end

local function read_body(peer, headers)
  local pieces, bytes = {}, 0
  local function take(piece)
    pieces[#pieces + 1], bytes = piece, bytes + #piece
    return bytes <= answerBytesMax
  end
  return read_pieces(peer, headers, take) and table.concat(pieces) or nil
end

-- Returns the body, the status and the headers of the answer. The body is "" and the status 0 when none came.
local function ask(peer, path, question, extraHeaders)
  local isOk, body, status, headers = pcall(function()
    local status, headers = post(peer, path, question, extraHeaders)
    return status and read_body(peer, headers), status, headers
  end)
  if not (isOk and body) or headers["connection"] == "close" then hang_up(peer) end
  if isOk and body then return body, status, headers end
  return "", 0, {}
end

-- The same JSON with letters and `_` in plain, so that no escape hides a method or a tag.
local function unescaped(text)
  if not text:find("\\u00", 1, true) then return text end
  return (text:gsub("\\(.%x?%x?%x?%x?)", function(escape)
    local code = escape:match("^u00([4-7]%x)")
    return code and string.char(tonumber(code, 16)):match("[%a_]")
  end))
end

-- The texts of the elements of a JSON array, or of the members of an object. Other texts have none.
local function parts_of(text)
  local parts, depth = {}, 1
  local from = text:match("^%s*[%[{]()")
  local at = from
  while at do
    local sign
    at, sign = text:match('^[^%[%]{}",]*()(.)', at)
    if sign == '"' then
      repeat
        at, sign = text:match('^[^"\\]*()(.)', at + 1)
        if sign == "\\" then at = at + 1 end
      until sign ~= "\\"
    elseif sign == "[" or sign == "{" then
      depth = depth + 1
    elseif sign ~= "," then
      depth = depth - 1
    end
    if at and (depth == 0 or depth == 1 and sign == ",") then
      parts[#parts + 1], from = text:sub(from, at - 1), at + 1
      if depth == 0 then return parts[1]:find("%S") and parts or {} end
    end
    at = at and at + 1
  end
  return {}
end

-- The texts of an object's values, by name.
local function fields_of(text)
  local fields = {}
  for _, member in ipairs(text:find("^%s*{") and parts_of(text) or {}) do
    local name, value = member:match('^%s*"(%w+)"%s*:%s*(.*)')
    if name then fields[name] = value end
  end
  return fields
end

-- The calls of a request, and whether it is a batch. A call without a valid id has no `id`.
local function calls_of(body)
  local isBatch, calls = body:find("^%s*%[") ~= nil, {}
  for k, text in ipairs(isBatch and parts_of(body) or { body }) do
    local fields = fields_of(text)
    local id = fields.id or ""
    calls[k] = {
      text = text,
      id = id:match('^".*"') or id:match("^(%-?%d+)%s*$") or id:match("^null"),
      method = (fields.method or ""):match('^"([%w_]+)"'),
      params = fields.params or "[]",
    }
  end
  return calls, isBatch
end

local function question(id, method, params)
  return '{"jsonrpc":"2.0",' .. (id and '"id":' .. id .. "," or "") .. '"method":"' .. method .. '","params":' .. params .. "}"
end

-- An outcome is the member `result` or `error` of an answer, with its name.
local function result(value) return '"result":' .. value end
local function failure(code, message) return '"error":{"code":' .. code .. ',"message":"' .. message .. '"}' end
local function answer(id, outcome) return '{"jsonrpc":"2.0","id":' .. (id or "null") .. "," .. outcome .. "}" end
local function batch_of(texts) return "[" .. table.concat(texts, ",") .. "]" end

local function outcome_in(fields) return fields.error and '"error":' .. fields.error or fields.result and result(fields.result) end

-- The outcomes in the answer to a batch whose ids are numbers, by id.
local function outcomes_of(body)
  local outcomes = {}
  for _, text in ipairs(body:find("^%s*%[") and parts_of(body) or {}) do
    local fields = fields_of(text)
    outcomes[tonumber(fields.id or "") or 0] = outcome_in(fields)
  end
  return outcomes
end

local function refusal_of(status) return failure(table.unpack(refusals[status] or refusals[502])) end

-- The proxy's own error for each call of a request.
local function refusal_for(body, status)
  local calls, isBatch = calls_of(body)
  local answers = {}
  for _, call in ipairs(calls) do
    if call.id then answers[#answers + 1] = answer(call.id, refusal_of(status)) end
  end
  local text = #answers > 0 and (isBatch and batch_of(answers) or answers[1])
  -- HAProxy's own answer must fit into one buffer.
  return text and #text <= smallBytes and text or answer(nil, refusal_of(status))
end

core.register_fetches("refusal", function(txn, status) return refusal_for(txn:get_var("txn.body") or "", tonumber(status)) end)

-- Runs `step` again and again. An error would otherwise end the task for good.
local function repeat_until_over(isOver, step, atEnd)
  core.register_task(function()
    while not isOver() do
      local isOk, why = pcall(step)
      if not isOk then
        core.Warning("evha: " .. tostring(why))
        core.msleep(100)
      end
    end
    if atEnd then atEnd() end
  end)
end
