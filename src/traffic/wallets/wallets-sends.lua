-- Serves the requests that HAProxy cannot pass on as they are: those with transactions, tags or escapes, and those that exceed its buffer.
-- Every question of this part goes through the lanes, so their bounds hold. The proxy numbers the transactions itself,
-- because a caller's ids may repeat.

local outboxBytesMax, receiptWaitMaxMs = 4194304, 30000

local function is_accepted(outcome) return outcome ~= nil and (outcome:find('^"result":"0x') or outcome:find("already known", 1, true)) ~= nil end

-- Sends a client what the others have accepted, one batch at a time.
for _, client in ipairs(clients) do
  local peer = { host = client.host, port = client.port, timeoutMs = silenceMaxMs }
  client.outbox = { bytes = 0, sends = {} }
  repeat_until_over(is_over, function()
    local batch = client.outbox
    if #batch == 0 then
      if age(client.deliveredMs or 0) > restMs then hang_up(peer) end
      return core.msleep(peer.socket and 2 or 10)
    end
    client.outbox, client.deliveryMs = { bytes = 0, sends = {} }, now()
    local outcomes = outcomes_of((ask(peer, "/", batch_of(batch))))
    for id, send in ipairs(batch.sends) do send.isShared, send.awaited[client] = send.isShared or is_accepted(outcomes[id]), nil end
    client.deliveryMs, client.deliveredMs = nil, now()
  end, function() hang_up(peer) end)
end

-- A pool is in memory, and gossip pauses after a client's restart. So a wallet gets its hash when a second client has the transaction.
-- It also waits for each client that may get its next read, so that its pending nonce is right there.
local function share(sends, first)
  local cameMs = now()
  for _, send in ipairs(sends) do
    send.awaited = {}
    for _, client in ipairs(is_accepted(send.outcome) and clients or {}) do
      local batch = client.outbox
      if client.name ~= first and is_near(client) and batch.bytes < outboxBytesMax then
        batch[#batch + 1] = question(#batch + 1, "eth_sendRawTransaction", send.raw)
        batch.sends[#batch], batch.bytes, send.awaited[client] = send, batch.bytes + #send.raw, true
      end
    end
  end
  local function is_awaited(send)
    for client in pairs(send.awaited) do if not send.isShared or client.weight == "1" and not client.isSlow then return true end end
  end
  for _, send in ipairs(sends) do
    while is_awaited(send) and age(cameMs) < patienceMs do core.msleep(2) end
  end
end

-- The connection of one request to the lanes of the newest process.
local function lanes_for(applet)
  local function header(name) return (applet.headers[name] or {})[0] end
  local origin = header("origin") and "Origin: " .. header("origin") .. "\r\n" or ""
  local wallet = "X-Forwarded-For: " .. (header("x-forwarded-for") or applet.f:src() or "") .. "\r\n"
  return { path = newestSocket, timeoutMs = 3 * waitMaxMs, headers = origin .. wallet, encodings = header("accept-encoding") }
end

-- Returns the status and the headers. HAProxy repeats only a request that fits into its buffer, so a larger one is repeated here.
local function post_in_lane(lanes, lane, body, more)
  local cameMs, status, headers = now(), nil, nil
  for _ = 1, #body > smallBytes and #clients or 1 do
    if status or not lanes.isIdle then hang_up(lanes) end
    lanes.isIdle = false
    status, headers = post(lanes, "/", body, "X-Evha-Relayed: " .. lane .. "\r\n" .. lanes.headers .. (more or ""))
    status, headers = status or 502, headers or {}
    if not (status == 503 or status == 502 and lane == "send") or age(cameMs) > waitMaxMs then break end
  end
  lanes.status, lanes.origin = status, headers["access-control-allow-origin"] or lanes.origin
  return status, headers
end

-- Asks `method` for each item, and returns the outcomes in their order, and the client that gave them.
local function ask_each(lanes, lane, method, items, paramsOf, client)
  local questions = {}
  for k, item in ipairs(items) do questions[k] = question(k, method, paramsOf(item)) end
  if #items == 0 then return {} end
  local status, headers = post_in_lane(lanes, lane, batch_of(questions), client and "X-Evha-Client: " .. client .. "\r\n")
  local body = status == 200 and read_body(lanes, headers)
  lanes.isIdle = body and headers["connection"] ~= "close"
  return outcomes_of(body or ""), headers["x-evha-client"], body and outcome_in(fields_of(body)) or refusal_of(status)
end

local function is_object(outcome) return (outcome or ""):find('^"result":{') ~= nil end
local function hash_in(outcome) return (outcome or ""):match('^"result":("0x%x+")') end

-- A second attempt meets the transaction of the first. The wallet gets the hash that the first attempt has lost.
local function accept_known(lanes, sends, client)
  local repeated, mined = {}, {}
  for _, send in ipairs(sends) do
    if send.outcome:find("already known", 1, true) or send.outcome:find("nonce too low", 1, true) then repeated[#repeated + 1] = send end
  end
  local hashes = ask_each(lanes, "send", "web3_sha3", repeated, function(send) return send.raw end)
  for k, send in ipairs(repeated) do
    send.hash = hash_in(hashes[k])
    if send.hash and is_accepted(send.outcome) then send.outcome = result(send.hash) elseif send.hash then mined[#mined + 1] = send end
  end
  local found = ask_each(lanes, "send", "eth_getTransactionByHash", mined, function(send) return batch_of({ send.hash }) end, client)
  for k, send in ipairs(mined) do
    if is_object(found[k]) then send.outcome = result(send.hash) end
  end
end

-- While calls wait for receipts, one task reads the new blocks, so that no call has to poll. `lately` has their hashes for a while.
local lately, earlier, turnedMs, scanned, awaitedMs = {}, {}, 0, 0, 0
local scanner = { path = newestSocket, timeoutMs = 3 * waitMaxMs, headers = "" }

repeat_until_over(is_over, function()
  core.msleep(10)
  if age(awaitedMs) > patienceMs then return hang_up(scanner) end
  if age(turnedMs) > 5 * patienceMs then lately, earlier, turnedMs = {}, lately, now() end
  busyMs = now()
  local heights = {}
  -- The blocks above both may have been a wrong client's.
  scanned = math.min(scanned, math.max(top, shown or 0))
  for height = scanned + 1, math.min(top, scanned + 10) do heights[#heights + 1] = height end
  local blocks = ask_each(scanner, "read", "eth_getBlockByNumber", heights, function(height) return string.format('["0x%x",false]', height) end)
  for k, height in ipairs(heights) do
    if not is_object(blocks[k]) then return core.msleep(50) end
    for hash in (blocks[k]:match('"transactions": *(%b[])') or ""):gmatch('"0x%x+"') do lately[hash] = true end
    scanned = height
  end
end, function() hang_up(scanner) end)

-- eth_sendRawTransactionSync waits here and not in a client, where it would take a place for up to 30 s.
local function await_receipt(lanes, send, cameMs)
  local hash = hash_in(send.outcome)
  local function has_receipt()
    local receipt = ask_each(lanes, "read", "eth_getTransactionReceipt", { hash }, function() return batch_of({ hash }) end)[1]
    hang_up(lanes)
    if is_object(receipt) then send.outcome = receipt end
    return is_object(receipt)
  end
  -- The first question covers every block that has been shown, and the task reads the later ones.
  if age(awaitedMs) > patienceMs then scanned = shown or top end
  awaitedMs = now()
  if has_receipt() then return end
  while age(cameMs) <= send.waitMs do
    awaitedMs = now()
    if (lately[hash] or earlier[hash]) and has_receipt() then return end
    core.msleep(math.min(250, 10 + age(cameMs) // 20))
  end
  if has_receipt() then return end
  local message = "Transaction " .. hash:sub(2, -2) .. " was added to the mempool but wasn't confirmed within " .. send.waitMs .. "ms."
  send.outcome = '"error":{"code":4,"message":"' .. message .. '","data":' .. hash .. "}"
end

-- Returns the answers to a run of transactions, and the status for a request that has only these.
local function send_all(lanes, sends)
  local outcomes, client, otherwise = ask_each(lanes, "send", "eth_sendRawTransaction", sends, function(send) return send.raw end)
  local status, answers, cameMs = lanes.status, {}, now()
  for k, send in ipairs(sends) do send.outcome = outcomes[k] or otherwise end
  share(sends, client)
  accept_known(lanes, sends, client)
  for k, send in ipairs(sends) do
    if send.waitMs and hash_in(send.outcome) then await_receipt(lanes, send, cameMs) end
    answers[k] = answer(send.id, send.outcome)
  end
  return table.concat(answers, ","), status
end

-- Splits a request into runs of transactions, of refused calls and of other calls, which keep their order.
local function runs_of(calls)
  local runs = {}
  for _, call in ipairs(calls) do
    local isSync = call.method == "eth_sendRawTransactionSync"
    local raw = call.id and (isSync or call.method == "eth_sendRawTransaction") and call.params:match('^[%[{][^0]*("0x%x+")')
    if raw then
      local waitMs = tonumber(call.params:match('",%s*(%d+)%s*%]') or "") or 0
      call.raw, call.waitMs = batch_of({ raw }), isSync and (waitMs > 0 and math.min(waitMs, receiptWaitMaxMs) or receiptWaitMaxMs) or nil
    end
    local kind = call.refusal and "refused" or call.raw and "sends" or "reads"
    if #runs == 0 or runs[#runs].kind ~= kind then runs[#runs + 1] = { kind = kind } end
    table.insert(runs[#runs], call)
  end
  return runs
end

local function begin_answer(applet, status, origin, headers)
  applet:set_status(status)
  applet:add_header("content-type", "application/json")
  if origin or status ~= 200 then applet:add_header("access-control-allow-origin", origin or "*") end
  for name, value in pairs(headers or {}) do applet:add_header(name, value) end
  applet:start_response()
end

local function refuse(applet, body, status)
  begin_answer(applet, status)
  applet:send(refusal_for(body, status))
end

-- An answer may have 100 MB, so none is kept in memory. The error closes the connection of one that breaks off.
local function pass_on(applet, lanes, body)
  local status, headers = post_in_lane(lanes, "read", body, lanes.encodings and "Accept-Encoding: " .. lanes.encodings .. "\r\n")
  if refusals[status] then return refuse(applet, body, status) end
  begin_answer(applet, status, lanes.origin, { ["content-encoding"] = headers["content-encoding"] })
  assert(read_pieces(lanes, headers, function(piece) applet:send(piece) end), "a client's answer broke off")
end

local function texts_of(calls)
  local texts = {}
  for k, call in ipairs(calls) do texts[k] = call.text end
  return texts
end

-- The same for a run within a batch: the client's answer without its brackets.
local function pass_on_run(lanes, calls, write)
  local last = nil
  local status, headers = post_in_lane(lanes, "read", batch_of(texts_of(calls)))
  if status ~= 200 then
    for _, call in ipairs(calls) do if call.id then write(answer(call.id, refusal_of(status)), true) end end
    return
  end
  local isFirst = true
  lanes.isIdle = assert(read_pieces(lanes, headers, function(piece)
    if not piece:find("%S") then last = (last or "") .. piece return end
    if last and last:find("%S") then write(isFirst and last:gsub("^%s*%[", "") or last, isFirst) isFirst = false end
    last = piece
  end), "a client's answer broke off") and headers["connection"] ~= "close"
  last = (last or ""):reverse():gsub("^%s*%]", ""):reverse()
  last = isFirst and last:gsub("^%s*%[", "") or last
  if last:find("%S") and last ~= "null" then write(last, isFirst) end
end

-- Returns the answers to a run of calls that no client gets. A browser may read them, like each refusal of the proxy's.
local function refuse_all(lanes, calls)
  local answers = {}
  for k, call in ipairs(calls) do answers[k] = answer(call.id, call.refusal) end
  lanes.origin = lanes.origin or "*"
  return table.concat(answers, ","), 200
end

local answerers = { sends = send_all, refused = refuse_all }

local function is_forbidden(body)
  for _, prefix in ipairs(forbidden) do if body:find('"' .. prefix, 1, true) then return true end end
  for name in body:gmatch('"debug_(%a*)') do if not (name:find("^trace") or name:find("^getRaw")) then return true end end
  return body:find("\\u00[4-7]") ~= nil
end

local function relay(applet, lanes)
  local body = applet:receive(requestBytesMax + 1)
  if #body > requestBytesMax then return refuse(applet, "", 413) end
  body = unescaped(body)
  -- HAProxy has seen only the first buffer of a large request, and reads no escapes.
  if is_forbidden(body) then return refuse(applet, body, 403) end
  local calls, isBatch = {}, false
  if body:find("eth_sendRawTransaction", 1, true) or has_tag(body) then calls, isBatch = calls_of(body) end
  bind_tags(calls)
  local runs = runs_of(calls)
  if #runs == 0 then return pass_on(applet, lanes, body) end
  if #runs == 1 then
    if runs[1].kind == "reads" then return pass_on(applet, lanes, isBatch and batch_of(texts_of(calls)) or calls[1].text) end
    local answers, status = answerers[runs[1].kind](lanes, runs[1])
    local text = isBatch and batch_of({ answers }) or answers
    begin_answer(applet, status, lanes.origin, { ["content-length"] = tostring(#text) })
    return applet:send(text)
  end
  local hasBegun = false
  local function write(text, isNext)
    if not hasBegun then begin_answer(applet, 200, lanes.origin) end
    applet:send((hasBegun and (isNext and "," or "") or "[") .. text)
    hasBegun = true
  end
  for _, run in ipairs(runs) do
    if run.kind == "reads" then pass_on_run(lanes, run, write) else write(answerers[run.kind](lanes, run), true) end
  end
  applet:send("]")
end

core.register_service("relay", "http", function(applet)
  local lanes = lanes_for(applet)
  relay(applet, lanes)
  hang_up(lanes)
end)
