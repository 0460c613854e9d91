-- Time, HTTP and tasks for the program of either proxy. HAProxy's Lua has no library for them that can wait.

local function now()
  local time = core.now()
  return time.sec * 1000 + time.usec // 1000
end

local function age(ms) return math.abs(now() - ms) end

-- HAProxy's truth values are numbers before version 3.1.
local function is(value) return value == true or value == 1 end

local function server(backend, name) return core.backends[backend].servers[name] end

local function is_up(name) return server("role-" .. name, "rpc"):get_stats().status:find("^UP") ~= nil end

local answerBytesMax, pieceBytes = 4194304, 8192

-- A peer has `host` and `port`, or the `path` of a socket, and a `timeoutMs`. It keeps its connection until `hang_up`.
local function hang_up(peer)
  if peer.socket then peer.socket:close() end
  peer.socket = nil
end

local function connect(peer)
  if peer.path then return peer.socket:connect("unix@" .. peer.path) end
  -- With the port apart, the releases of HAProxy disagree about where an IPv6 address ends.
  return peer.socket:connect(peer.host .. ":" .. peer.port)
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
