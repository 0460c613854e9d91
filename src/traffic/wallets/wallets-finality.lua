-- Replaces the tags `finalized` and `safe` by the highest block that DA has taken from this chain.
-- A client must never see these tags: ev-node sets them a few blocks below the head, whatever DA has.

local countersEveryMs = 500

-- The place of the block among a method's parameters. With 0 a method names no block, and may carry any text.
local blockPlaces = {}
for place, methods in pairs({
  [0] = [[debug_traceTransaction debug_traceBlock debug_traceBlockByHash eth_fillTransaction eth_sendTransaction
    eth_signTransaction eth_signTypedData web3_sha3]],
  [[eth_getBlockByNumber eth_getHeaderByNumber eth_getBlockReceipts eth_getBlockTransactionCountByNumber eth_getLogs
    eth_getTransactionByBlockNumberAndIndex eth_getRawTransactionByBlockNumberAndIndex eth_getUncleCountByBlockNumber
    eth_getUncleByBlockNumberAndIndex debug_getRawHeader debug_getRawBlock debug_getRawTransactions debug_getRawReceipts
    debug_traceBlockByNumber trace_block trace_replayBlockTransactions trace_blockOpcodeGas eth_getBlockAccessList
    eth_getBlockAccessListByBlockNumber eth_getBlockAccessListRaw debug_getRawBlockAccessList]],
  [[eth_getBalance eth_getTransactionCount eth_getCode eth_getAccount eth_getAccountInfo eth_getStorageValues eth_feeHistory
    eth_call eth_callMany eth_estimateGas eth_createAccessList eth_simulateV1 debug_traceCall debug_traceCallMany trace_callMany
    eth_getMultiProof]],
  "eth_getStorageAt eth_getProof trace_call trace_rawTransaction",
}) do
  for method in pairs(set_of(methods)) do blockPlaces[method] = place end
end
-- What reth calls those parameters, in lower case and without `_`.
local blockNames = set_of("number hash block blocknumber blockid newestblock filter statecontext")
local tags = set_of("finalized safe")

local base64 = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"

-- The node stores a height in eight bytes, little-endian. The first six are enough.
local function height_in(body)
  local digits, bits = body:match('"value": *"([%w+/]+)="'), 0
  if digits == nil or #digits ~= 11 then return nil end
  for at = 1, 8 do bits = bits << 6 | base64:find(digits:sub(at, at), 1, true) - 1 end
  return (string.unpack("<I6", string.pack(">I6", bits)))
end

-- -1 when the node lacks that counter, and nil when it does not answer.
local function counter_of(node, key)
  local body, status = ask(node, "/evnode.v1.StoreService/GetMetadata", '{"key":"' .. key .. '"}')
  if status == 200 or status == 404 then return height_in(body) or -1 end
end

-- A store that was taken back keeps its submitted heights, and a single sequencer then makes other blocks below them.
local function final_on(client)
  if not isSingle then return client.node.submitted end
  return client.name == source.name and math.min(client.node.submitted, client.node.included) or -1
end

local function height_on_da()
  local height = -1
  for _, client in ipairs(clients) do height = math.max(height, final_on(client)) end
  return height
end

-- A chain may go on below the floor: a recovery has given blocks up, or the chain was begun anew. Reads would wait for blocks that never come.
-- After a power cut the members lack their last blocks only until Raft or DA gives them back.
local lackedMs, lackedMaxMs = nil, 60000
local function restart_floor()
  local highest = -1
  for _, client in ipairs(clients) do
    if not isSingle or client.name == source.name then highest = math.max(highest, client.node.stored or floor) end
  end
  lackedMs = highest < floor and (lackedMs or now()) or nil
  if not (lackedMs and isSingle or is_overdue(lackedMs, lackedMaxMs)) then return end
  keep_floor(highest, -1)
  for _, client in ipairs(clients) do client.node.submitted, client.node.stored = -1, nil end
end

-- The submitted heights come from DA's answers to a leader, so no other writer can move them. A follower's included height
-- proves nothing: another chain's blobs raise it, and stop it too (known-problems.md: 16).
-- What a silent node has submitted is still on DA, so its last answers count until it gives others.
for _, client in ipairs(clients) do
  local node = client.node
  node.timeoutMs, node.submitted, node.included = patienceMs, -1, -1
  repeat_until_over(is_over, function()
    local headers = counter_of(node, "last-submitted-header-height")
    local data = headers and counter_of(node, "last-submitted-data-height")
    local included = data and counter_of(node, "d")
    if included then node.submitted, node.included = math.min(headers, data), included end
    local before = floor
    local stored = (isSingle or top < floor) and stored_by(node)
    -- The floor may have risen past an answer that was on its way.
    node.stored, node.isAsked = stored and stored < before and stored or nil, true
    restart_floor()
    raise_floor(reached, math.min(reached, height_on_da()))
    if shown then show(floor) end
    core.msleep(countersEveryMs)
  end, function() hang_up(node) end)
end

-- The final height, or nil while it is unknown. From now on reads go only to clients that have this block.
local function show_final()
  local cameMs = now()
  for _, client in ipairs(clients) do
    -- A new process has not heard everybody yet.
    while not (shown and client.node.isAsked) and age(cameMs) < 2 * patienceMs do core.msleep(10) end
  end
  local final = math.max(floor, math.min(height_on_da(), math.max(top, confirmed)))
  if final < 0 or shown == nil then return nil end
  if final > floor then raise_floor(final, final) end
  show(final)
  return final
end

-- Whether a tag is a whole value in this JSON text. The client reads tags in any case.
local function has_tag(text)
  local lower = text:lower()
  for tag in pairs(tags) do if lower:find('[%[:,]%s*"' .. tag .. '"%s*[,%]}]') then return true end end
  return false
end

-- The parameters with `bind` applied to their block, or nil if a tag stands where the proxy does not know its meaning.
local function bound_params(call, bind)
  local place, parts = blockPlaces[call.method], parts_of(call.params)
  if place == nil then return nil end
  if place == 0 then return call.params end
  if call.params:find("^%[") then
    parts[place] = parts[place] and bind(parts[place])
    return batch_of(parts)
  end
  for k, member in ipairs(parts) do
    if blockNames[(member:match('^%s*"([%w_]+)"') or ""):lower():gsub("_", "")] then parts[k] = bind(member) end
  end
  local params = "{" .. table.concat(parts, ",") .. "}"
  return not has_tag(params) and params or nil
end

local tagRefused = failure(-32602, "the proxy takes the tags finalized and safe only as the block of a call that reads blocks, logs or state; "
  .. "ask eth_getBlockByNumber for the finalized block, and send its number")
local tagUnknown = failure(-32002, "the finalized block is unknown: no member has reported a block that is on DA; try again later")

-- Gives each call with a tag a new `text`, or a `refusal`. All calls of a request get the same height.
local function bind_tags(calls)
  local final, isAsked = nil, false
  for _, call in ipairs(calls) do
    local function bind(text)
      if not has_tag("[" .. text .. "]") then return text end
      if not isAsked then final, isAsked = show_final(), true end
      if final == nil then call.refusal = tagUnknown end
      return (text:gsub('"(%a+)"', function(word) return final and tags[word:lower()] and string.format('"0x%x"', final) end))
    end
    if has_tag(call.text) then
      local params = call.params
      if has_tag(params) then params = bound_params(call, bind) end
      -- The call is written anew, so that the client reads nothing that the proxy has overlooked, such as a second `params`.
      if call.method and params then call.text = question(call.id, call.method, params) else call.refusal = tagRefused end
    end
  end
end
