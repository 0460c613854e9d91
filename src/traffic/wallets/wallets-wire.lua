-- JSON-RPC for the parts below.

local function set_of(words)
  local set = {}
  for word in words:gmatch("%S+") do set[word] = true end
  return set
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
