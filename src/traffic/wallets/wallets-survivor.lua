-- Answers from a client that cannot answer by itself: its last block may be uncommitted, or it lacks blocks that callers have seen.
-- Each call is bound to committed blocks. A call that cannot be bound waits for a fit client.

local showNoBlock = set_of("eth_chainId net_version web3_clientVersion eth_gasPrice eth_maxPriorityFeePerGas eth_estimateGas")
local nameTheirBlock = set_of("eth_getBlockByNumber eth_getBlockByHash eth_getBlockReceipts eth_getTransactionByHash eth_getTransactionReceipt eth_getLogs")
-- The place of the block among the parameters.
local readState = { eth_getBalance = 2, eth_getTransactionCount = 2, eth_getCode = 2, eth_call = 2, eth_getStorageAt = 3 }

local function highest_block_in(outcome)
  local highest = -1
  for number in outcome:gmatch('"%a*[nN]umber": *"(0x%x+)"') do highest = math.max(highest, tonumber(number)) end
  return highest
end

-- The outcome of a call, or nil if the client cannot give it.
local function committed_outcome(client, peer, call)
  local committed, method = client.committed, call.method
  local isBehind, latest = committed < shown, string.format('"0x%x"', math.max(committed, shown))
  local params = call.params:gsub('"latest"', latest)
  local function forward() return outcome_in(fields_of((ask(peer, "/", question(1, method, params))))) end
  if method == "eth_blockNumber" then return result(latest) end
  if showNoBlock[method] then return forward() end
  if readState[method] then
    local list = parts_of(params)
    list[readState[method]] = list[readState[method]] or latest
    local block = list[readState[method]]
    local isNextNonce = method == "eth_getTransactionCount" and block:find('"pending"', 1, true) and not isBehind
    local number = #block < 30 and tonumber(block:match('^%s*"(0x%x+)"') or "")
    if #list < readState[method] or not (isNextNonce or number and number <= committed) then return nil end
    params = batch_of(list)
    return forward()
  end
  local outcome = nameTheirBlock[method] and not (isBehind and method == "eth_getLogs") and forward()
  if not outcome or isBehind and not outcome:find('^"result":[%[{]') then return nil end
  if highest_block_in(outcome) <= committed then return outcome end
  return method == "eth_getTransactionReceipt" and not isBehind and result("null") or nil
end

local function committed_answer(client, body)
  local peer, eraMs = { host = client.host, port = client.port, timeoutMs = silenceMaxMs }, client.eraMs
  local calls, isBatch = calls_of(body)
  local answers, bytes = {}, 0
  show(client.committed)
  for k, call in ipairs(calls) do
    local outcome = bytes <= answerBytesMax and committed_outcome(client, peer, call)
    if not outcome then break end
    answers[k], bytes = answer(call.id, outcome), bytes + #outcome
  end
  hang_up(peer)
  return #calls > 0 and #answers == #calls and client.eraMs == eraMs and (isBatch and batch_of(answers) or answers[1])
end

core.register_service("read_committed", "http", function(applet)
  local cameMs = now()
  local body = committed_answer(named[applet:get_var("txn.survivor")], applet:receive())
  -- A call that waits must not keep others, which can be answered, in the queue.
  while not (body or isCrowded or isOver) and age(servedMs) > patienceMs and age(cameMs) <= waitMaxMs do core.msleep(50) end
  applet:set_status(body and 200 or (isOver or age(servedMs) <= patienceMs) and 503 or waitedInVain)
  applet:add_header("content-type", "application/json")
  applet:add_header("access-control-allow-origin", "*")
  applet:start_response()
  applet:send(body or "")
end)
