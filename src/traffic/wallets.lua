-- Written by evha. Chooses an execution client for each wallet, and releases an answer only when its blocks are committed.
-- A leader's client shows a block before Raft has it. Followers execute only committed blocks, and a leader builds only on those.
-- So a block is committed when a second client has it, or when it has a child. The settings stand above this text.

local tickMs, restMs = 10, 250
-- A client is out after this long without an answer, or with a block that nobody else has. It is behind after twice that at most.
local patienceMs = 2000
local walletsMax, answerBytesMax, knownMax, outboxBytesMax = 20000, 4194304, 100, 1048576

local named, wallets, earlier, walletCount = {}, {}, {}, 0
-- The highest committed block, and what that was one and two periods ago.
local top, dueNext, due = 0, math.maxinteger, math.maxinteger
local isOver = false

local function now()
  local time = core.now()
  return time.sec * 1000 + time.usec // 1000
end

local function age(ms) return math.abs(now() - ms) end

-- HAProxy's truth values are numbers before version 3.1.
local function is(value) return value == true or value == 1 end

local function server(backend, name) return core.backends[backend].servers[name] end

local function read_body(socket)
  local size, body = nil, ""
  for _ = 1, 100 do
    local line = socket:receive("*l")
    if line == nil then return nil elseif line == "" then break end
    size = size or tonumber(line:lower():match("^content%-length: *(%d+)"))
  end
  if size then return size > 0 and size <= answerBytesMax and socket:receive(size) end
  repeat
    size = tonumber(socket:receive("*l") or "", 16)
    local chunk = size and #body + size <= answerBytesMax and socket:receive(size + 2)
    if not chunk then return nil end
    body = body .. chunk:sub(1, size)
  until size == 0
  return body
end

local function exchange(peer, path, question)
  if peer.socket == nil then
    peer.socket = core.tcp()
    peer.socket:settimeout(patienceMs / 1000)
    if not peer.socket:connect(peer.host, peer.port) then return nil end
  end
  peer.socket:send("POST " .. path .. " HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: " .. #question .. "\r\n\r\n" .. question)
  return read_body(peer.socket)
end

local function hang_up(peer)
  if peer.socket then peer.socket:close() end
  peer.socket = nil
end

-- An error would end the client's task for good.
local function ask(peer, path, question)
  local isOk, body = pcall(exchange, peer, path, question)
  if isOk and body then return body end
  hang_up(peer)
  return ""
end

local function ask_block(client, tag)
  local body = ask(client, "/", '{"jsonrpc":"2.0","id":1,"method":"eth_getBlockByNumber","params":["' .. tag .. '",false]}')
  local function field(name) return body:match('"' .. name .. '": *"(0x%x+)"') end
  local block = { number = tonumber(field("number")), hash = field("hash"), parent = field("parentHash") }
  return block.number and block.hash and block.parent and block
end

-- A single sequencer has no second client. Its store counts instead, and is asked before its client, which may have replaced a block.
local function stored_by_single(client)
  if client.name ~= source.name or not server("role-" .. single, "rpc"):get_stats().status:match("^UP") then return -1 end
  return tonumber(ask(source, "/evnode.v1.StoreService/GetState", "{}"):match('"lastBlockHeight": *"(%d+)"')) or -1
end

local function continues(client, old, new)
  if old == nil or new.number <= old.number then return false end
  if new.number == old.number + 1 then return new.parent == old.hash end
  return (ask_block(client, string.format("0x%x", old.number)) or {}).hash == old.hash
end

-- Within one era a client has answered every question, and has replaced no block.
local function begin_era(client) client.era, client.committed = client.era + 1, -1 end

local function inspect(client)
  local stored = stored_by_single(client)
  local old, new = client.head, ask_block(client, "latest")
  if not new then
    client.head = nil
    begin_era(client)
  elseif old == nil or new.hash ~= old.hash then
    if not continues(client, old, new) then begin_era(client) end
    client.head, client.headMs, client.committed = new, now(), new.number - 1
  end
  if new and stored >= new.number then client.committed = new.number end
end

local function is_committed(client)
  for _, other in ipairs(clients) do
    local head = other ~= client and other.head
    if head and (head.hash == client.head.hash or head.parent == client.head.hash) then return true end
  end
  return false
end

local function is_current(client) return client.head ~= nil and client.head.number >= math.min(due, top) end
local function is_alone(client) return client.committed < client.head.number and age(client.headMs) > patienceMs end

local function judge()
  for _, client in ipairs(clients) do
    if client.head and client.committed < client.head.number and is_committed(client) then client.committed = client.head.number end
    top = math.max(top, client.committed)
  end
  -- An empty client must not count as the head because it has answered first.
  for _, client in ipairs(clients) do if client.ended == 0 then return end end
  for _, client in ipairs(clients) do
    if client.isOpen ~= is_current(client) then
      client.isOpen = not client.isOpen
      if client.isOpen then server("chain", client.name):set_ready() else server("chain", client.name):set_maint() end
      if not client.isOpen then server("sockets", client.name):shut_sess() end
    end
  end
end

local function follow(client)
  while not isOver do
    local hadAnswered = client.head ~= nil
    client.begun, client.isWanted = client.begun + 1, false
    inspect(client)
    client.ended = client.begun
    judge()
    -- The outer backend sends these requests again.
    if hadAnswered and client.head == nil then server("chain", client.name):shut_sess() end
    for _ = 1, restMs // tickMs do
      core.msleep(tickMs)
      if client.isWanted and client.head then break end
    end
  end
  hang_up(client)
  if client.name == source.name then hang_up(source) end
end

for _, client in ipairs(clients) do
  named[client.name] = client
  client.era, client.committed, client.begun, client.ended, client.doubted, client.isOpen = 0, -1, 0, 0, 0, false
  core.register_task(function() follow(client) end)
end

core.register_task(function()
  local periodMs = now()
  while not isOver do
    core.msleep(restMs)
    if age(periodMs) >= patienceMs then due, dueNext, periodMs = dueNext, top, now() end
    -- After a reload this process checks no role any more.
    if is(core.get_info().Stopping) then
      for _, one in pairs(core.backends["sockets"].servers) do one:shut_sess() end
      isOver = core.backends["chain"]:get_stats().scur == 0
    end
  end
end)

local function wallet_of(key)
  if wallets[key] then return wallets[key] end
  if walletCount == walletsMax then earlier, wallets, walletCount = wallets, {}, 0 end
  wallets[key], walletCount = earlier[key] or { seen = 0 }, walletCount + 1
  return wallets[key]
end

-- How well a client suits a wallet; 0 if not at all. No wallet meets a client that lacks a block which it has seen.
local function rank(txn, client, wallet, isSocket)
  local isSingle = is(txn.f:srv_is_up("role-" .. single .. "/rpc"))
  local follows = isSingle or is(txn.f:srv_is_up("role-" .. client.name .. "/rpc"))
  if not client.isOpen or client.head.number < wallet.seen or client.ended < client.doubted then return 0 end
  if age(txn:get_var(client.hold)) < holdMs or isSingle and client.name ~= source.name then return 0 end
  -- Nothing holds the frames of a WebSocket back.
  if isSocket and not (follows and client.committed >= client.head.number) then return 0 end
  if is_alone(client) then return 1 end
  return client == wallet.home and 4 or follows and 3 or 2
end

-- The order comes from the wallet's address, so that all proxies choose alike.
local function choose(txn, key, isSocket)
  local chosen, best = nil, 0
  for k = 1, #clients do
    local client = clients[(key + k) % #clients + 1]
    local own = rank(txn, client, wallet_of(key), isSocket)
    if own > best then chosen, best = client, own end
  end
  return chosen
end

core.register_action("choose_client", { "http-req" }, function(txn, way)
  local key, cameMs = txn:get_var("txn.wallet"), now()
  repeat
    local client = choose(txn, key, way == "socket")
    if client then
      wallet_of(key).home = client
      txn:set_var("txn.client", client.name)
      txn:set_var("txn.era", client.era)
      return
    end
    txn:set_var("txn.came", cameMs)
    core.msleep(5 * tickMs)
  until age(cameMs) > waitMaxMs or is(txn.f:stopping())
  if age(cameMs) > waitMaxMs then txn:set_var("txn.late", true) end
end, 1)

-- An answer shows no block above the head that its client names afterwards.
core.register_action("await_commit", { "http-res" }, function(txn)
  local client, era, key = named[txn:get_var("txn.client")], txn:get_var("txn.era"), txn:get_var("txn.wallet")
  local round, cameMs = client.begun + 1, now()
  client.isWanted = true
  while client.ended < round and client.era == era do core.msleep(2) end
  local height = client.head and client.head.number
  while client.era == era and client.committed < height do
    if age(cameMs) > waitMaxMs or is_alone(client) and (choose(txn, key) or client) ~= client then return end
    for _, other in ipairs(clients) do other.isWanted = other.isWanted or not is_alone(client) end
    core.msleep(tickMs)
  end
  if client.era ~= era then return end
  wallet_of(key).seen = math.max(wallet_of(key).seen, height)
  txn:set_var("txn.safe", true)
end)

local function id_of(object) return object:match('"id"%s*:%s*("[^"]*")') or object:match('"id"%s*:%s*(%d+)') or "" end

-- The transactions of a request, by the ids of their calls.
local function sent_in(txn)
  local sent = {}
  for call in txn:get_var("txn.sends"):gmatch("%b{}") do
    sent[id_of(call)] = call:find('"eth_sendRawTransaction"', 1, true) and call:match('"params"%s*:%s*%[%s*"(0x%x+)"')
  end
  return sent
end

local function is_accepted(answer) return answer:find('"result": *"0x') or answer:find("already known", 1, true) end

-- Sends a client what the others have accepted, one batch at a time.
local function deliver(client)
  local peer = { host = client.host, port = client.port }
  while not isOver do
    local batch = client.outbox
    if #batch == 0 then
      hang_up(peer)
      core.msleep(tickMs)
    else
      client.outbox = { bytes = 0, sends = {} }
      for one in ask(peer, "/", "[" .. table.concat(batch, ",") .. "]"):gmatch("%b{}") do
        local send = batch.sends[id_of(one)]
        if send and is_accepted(one) then send.isShared = true end
      end
      for _, send in pairs(batch.sends) do send.unanswered = send.unanswered - 1 end
    end
  end
  hang_up(peer)
end

for _, client in ipairs(clients) do
  client.outbox = { bytes = 0, sends = {} }
  core.register_task(function() deliver(client) end)
end

local function are_delivered(sends)
  for _, send in ipairs(sends) do if not send.isShared and send.unanswered > 0 then return false end end
  return true
end

-- A pool is in memory, and gossip pauses after a client's restart. So a wallet gets its hash when a second client has the transaction.
core.register_action("share_sends", { "http-res" }, function(txn)
  local sent, sends, cameMs = sent_in(txn), {}, now()
  for one in txn.sf:res_body():gmatch("%b{}") do
    local raw, send = is_accepted(one) and sent[id_of(one)], { unanswered = 0 }
    sends[#sends + 1] = send
    for _, other in ipairs(raw and clients or {}) do
      local batch = other.outbox
      if other.name ~= txn:get_var("txn.client") and other.isOpen and batch.bytes < outboxBytesMax then
        batch.sends[tostring(#batch)] = send
        batch[#batch + 1] = '{"jsonrpc":"2.0","id":' .. #batch .. ',"method":"eth_sendRawTransaction","params":["' .. raw .. '"]}'
        batch.bytes, send.unanswered = batch.bytes + #raw, send.unanswered + 1
      end
    end
  end
  while not are_delivered(sends) and age(cameMs) < patienceMs do core.msleep(2) end
end)

-- The hash of a transaction that the client has, in its pool or in a block.
local function known_hash(peer, raw)
  local function call(method, param) return ask(peer, "/", '{"jsonrpc":"2.0","id":1,"method":"' .. method .. '","params":["' .. param .. '"]}') end
  local hash = call("web3_sha3", raw):match('"result": *"(0x%x+)"')
  return hash and call("eth_getTransactionByHash", hash):match('"result": *{') and hash
end

-- A second attempt meets the transaction of the first. The wallet gets the answer that the first attempt has lost.
core.register_action("accept_known", { "http-res" }, function(txn)
  local client, answer = named[txn:get_var("txn.client")], txn.sf:res_body()
  local peer, sent, hashes, left = { host = client.host, port = client.port }, sent_in(txn), {}, knownMax
  for one in answer:gmatch("%b{}") do
    local raw = left > 0 and one:find('"error"', 1, true) and sent[id_of(one)]
    if raw then hashes[one], left = known_hash(peer, raw), left - 1 end
  end
  hang_up(peer)
  if next(hashes) == nil then return end
  local body = answer:gsub("%b{}", function(one) return hashes[one] and '{"jsonrpc":"2.0","id":' .. id_of(one) .. ',"result":"' .. hashes[one] .. '"}' end)
  local origin = txn.f:res_fhdr("access-control-allow-origin")
  txn:done({ status = 200, body = body, headers = { ["content-type"] = { "application/json" }, ["access-control-allow-origin"] = origin and { origin } } })
end)

-- A request that is sent again must not meet the failed client before that is inspected.
core.register_fetches("doubt_client", function(txn)
  local client = named[txn:get_var("txn.client") or ""]
  if client then client.doubted, client.isWanted = client.begun + 1, true end
  return true
end)
