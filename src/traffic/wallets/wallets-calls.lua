-- Chooses a client where HAProxy's own choice will not do, and releases an answer only when its blocks are committed.

-- A client forgets a filter that nobody has polled for five minutes.
local homesMax, filterLastsMs = 20000, 300000
local homes, earlierHomes, homeCount = {}, {}, 0

local function is_held(txn, client) return math.abs(txn.f:date(0, "ms") - txn:get_var(client.hold)) < holdMs end

-- The clients that `rate` likes best; none if it gives 0 to all.
local function best_of(txn, rate)
  local chosen, best = {}, 0
  for _, client in ipairs(clients) do
    local own = is_held(txn, client) and 0 or rate(client)
    if own > best then chosen, best = {}, own end
    if own == best and own > 0 then chosen[#chosen + 1] = client end
  end
  return chosen
end

local function least_busy(txn, backend, candidates)
  local chosen, least = nil, math.maxinteger
  for _, client in ipairs(candidates) do
    local own = txn.f:srv_conn(backend .. "/" .. client.name)
    if own < least or own == least and (client.chosenMs or 0) < (chosen.chosenMs or 0) then chosen, least = client, own end
  end
  if chosen then chosen.chosenMs = now() end
  return chosen
end

-- A filter lives in one client. So a wallet's filter calls stay there while that client is at the head, and wait for its next block.
-- The first choice comes from the wallet's address, so that all proxies choose alike.
local function home_of(txn)
  local key = txn:get_var("txn.wallet") or 0
  local home = homes[key] or earlierHomes[key]
  local client = home and age(home.usedMs) < filterLastsMs and home.client
  if not (client and client.isOpen and is_allowed(client)) or is_held(txn, client) or is_alone(client) then
    local candidates = best_of(txn, function(one) return one.isOpen and is_allowed(one) and not is_alone(one) and (one.follows and 2 or 1) or 0 end)
    if #candidates == 0 then return nil end
    client = candidates[key % #candidates + 1]
  end
  if homes[key] == nil then
    if homeCount == homesMax then earlierHomes, homes, homeCount = homes, {}, 0 end
    homeCount = homeCount + 1
  end
  homes[key], client.isWanted = { client = client, usedMs = now() }, client.isWanted or rank(client) == 0
  return rank(client) > 0 and client or nil
end

-- Nothing holds the frames of a WebSocket back, so it gets only a follower's client whose head is committed.
local function rank_for_socket(client)
  if rank(client) == 0 or not client.follows or client.committed < client.head.number then return 0 end
  return age(client.fullMs or 0) < patienceMs and 1 or 2
end

-- The answer to a transaction shows no block.
local function rank_for_send(client) return math.max(2 * rank(client), client.isOpen and is_allowed(client) and client.answered >= client.doubted and 1 or 0) end

local choices = {
  chain = function(txn) return least_busy(txn, "chain", best_of(txn, txn:get_var("txn.safe") and rank_for_send or rank)) end,
  heavy = function(txn)
    if txn:get_var("txn.filters") then return home_of(txn) end
    return least_busy(txn, "heavy", best_of(txn, rank))
  end,
  sockets = function(txn) return least_busy(txn, "sockets", best_of(txn, rank_for_socket)) end,
}

-- When no client has been fit for a while, the one with the most blocks answers what it can (wallets-survivor.lua).
local function survivor_for(txn, backend)
  if backend == "sockets" or txn:get_var("txn.safe") or shown == nil or age(servedMs) <= patienceMs then return nil end
  return best_of(txn, function(client) return is_allowed(client) and client.committed + 1 or 0 end)[1]
end

core.register_action("choose_client", { "http-req" }, function(txn, backend)
  local cameMs, date = now(), txn.f:date(0, "ms")
  while age(cameMs) <= waitMaxMs do
    local client = choices[backend](txn)
    if client then return txn:set_var("txn.client", client.name) end
    client = survivor_for(txn, backend)
    if client then return txn:set_var("txn.survivor", client.name) end
    if is(txn.f:stopping()) then return end
    if age(cameMs) > restMs then txn:set_var("txn.came", date) end
    core.msleep(age(cameMs) < restMs and 5 or 50)
  end
  txn:set_var("txn.late", true)
end, 1)

-- An answer shows no block above the head that its client names afterwards. All answers that wait share one question.
core.register_action("await_commit", { "http-res" }, function(txn)
  local client, cameMs = named[txn.f:srv_name()], now()
  local sentMs, round = cameMs - math.abs(txn:get_var("txn.took")), client.begun + 1
  -- When the client falls silent, a light call is sent to another one.
  local function is_given_up() return client.head == nil and txn.f:be_name() == "chain" end
  local function may_wait() return client.eraMs < sentMs and not isOver and age(cameMs) <= waitMaxMs and not is_given_up() end
  client.heardMs, busyMs = cameMs, cameMs
  repeat
    if client.begun < round then glance(client) end
    if client.answered >= round then break end
    client.isWanted = client.isWanted or client.begun < round and not client.loan or client.isRefusing
    core.msleep(client.napMs)
  until client.answered >= round or not may_wait()
  local head = client.last
  if client.answered < round or client.eraMs >= sentMs then return end
  while client.committed < head.number do
    if not may_wait() or is_alone(client) then return end
    for _, other in ipairs(clients) do other.isWanted = true end
    core.msleep(math.max(client.napMs, math.min(napMaxMs, age(cameMs) // 2)))
  end
  if client.eraMs >= sentMs then return end
  show(head.number, head.hash)
  txn:set_var("txn.safe", true)
end)

-- A request that is sent again must not meet the failed client before that is inspected.
core.register_fetches("doubt_client", function(txn, what)
  local client = named[txn.f:srv_name() or ""]
  if client and what == "sockets" then
    client.fullMs = now()
  elseif client then
    client.doubted, client.isWanted = client.begun + 1, true
    judge()
  end
  return true
end)

-- Each request also needs connections within the proxy, and all count against one limit.
local connectionsMax
core.register_fetches("is_full", function(txn)
  local all = connectionsMax or core.get_info().Maxconn
  connectionsMax = all
  return txn.f:fe_conn("users") + txn.f:fe_conn("attempt") > math.max(all // 3, all - 4000) and 1 or 0
end)

-- Some client must take transactions. A last member counts too, or a load balancer would keep wallets from its committed blocks.
core.register_fetches("is_healthy", function()
  for _, client in ipairs(clients) do
    if shown and rank_for_send(client) > 0 and client.committed >= shown - rewoundBlocksMax then return 1 end
  end
  return 0
end)
