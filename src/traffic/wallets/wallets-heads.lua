-- Follows the head of each execution client, finds out which blocks are committed, and tells HAProxy which clients may answer.
-- A leader's client shows a block before Raft has it. Followers execute only committed blocks, and a leader builds only on those.
-- So a block is committed when a second client has it, or when it has a child.

-- An idle proxy asks each client this often. A client that has not answered after `slowMs` gets calls only if no other can.
local restMs, slowMs = 250, 500
-- A client is out after this long without any answer, or with a block that nobody else has. It is behind after twice that at most.
local patienceMs = 2000
-- A heavy call may keep its client silent, and is not repeated. So it is given up only after this time.
local silenceMaxMs = 15000
-- A client that lacks more of the committed blocks is a new or a stale one, and not a member that was rewound.
local rewoundBlocksMax = 100
-- An answer that waits looks this often at least. A connection that `glance` has had for longer than `loanMs` is given up.
local napMaxMs, loanMs = 20, 50
local backends = { "chain", "heavy" }

local named = {}
-- The highest committed block of the clients that answer now, and what that was one and two periods ago.
-- One client may be wrong, so this height falls when that client takes its word back or fails.
local top, dueNext, due = 0, math.maxinteger, math.maxinteger
-- The highest block that two clients have had, or that the single sequencer has stored. It never falls.
local confirmed = 0
-- The newest block for which two clients have named the same hash, and when they last did.
local agreed, agreedMs = nil, 0
-- The highest block that any caller may have seen. No later call meets a client without it.
local shown, shownHash = nil, nil
-- When a client could last take reads, and when an answer last waited.
local servedMs, busyMs = now(), 0
local isSingle, isCrowded, isOver = false, false, false

local function is_over() return isOver end

local function is_near(client) return client.head ~= nil and client.head.number >= confirmed - rewoundBlocksMax end
local function is_current(client) return is_near(client) and client.head.number >= math.min(due, top) end
local function is_alone(client) return client.committed < client.last.number and age(client.headMs) > patienceMs end
local function is_allowed(client) return client.head ~= nil and (not isSingle or client.name == source.name) end

-- How well a client suits a read; 0 if not at all. The leader's client comes last, because the chain waits for it.
local function rank(client)
  if not (client.isOpen and is_allowed(client)) or client.answered < client.doubted then return 0 end
  if client.head.number < shown or is_alone(client) then return 0 end
  return (client.follows and 3 or 1) + (client.isSlow and 0 or 1)
end

-- HAProxy gives each call to the one of the best clients that has the fewest.
local function steer()
  local best = 0
  for _, client in ipairs(clients) do
    client.rank = rank(client)
    best = math.max(best, client.rank)
  end
  if best > 0 then servedMs = now() end
  for _, client in ipairs(clients) do
    local weight = best > 0 and client.rank == best and "1" or "0"
    if weight ~= client.weight then
      client.weight = weight
      for _, backend in ipairs(backends) do server(backend, client.name):set_weight(weight) end
    end
  end
end

local function show(height, hash)
  if height > reached then raise_floor(height, floor) end
  if height <= shown then return end
  shown, shownHash = height, hash
  steer()
end

local function has_second(client)
  for _, other in ipairs(clients) do
    local head = other ~= client and other.head
    if head and (head.hash == client.head.hash or head.parent == client.head.hash) then return true end
  end
  return false
end

local function judge()
  local newest = nil
  top = -1
  for _, client in ipairs(clients) do
    local head = client.head
    local hasSecond = head and has_second(client)
    if hasSecond or head and head.hash == shownHash then client.committed = head.number end
    if hasSecond and (newest == nil or head.number > newest.number) then newest = head end
    if is_allowed(client) then top, confirmed = math.max(top, client.committed), math.max(confirmed, math.min(top, client.committed)) end
  end
  if newest then agreed, agreedMs = newest, now() end
  -- An empty client must not count as the head because it has answered first.
  for _, client in ipairs(clients) do if not client.isKnown then return end end
  -- The process before a reload may have shown any committed block.
  shown = shown or math.max(top, confirmed, floor)
  for _, client in ipairs(clients) do
    if client.isOpen ~= is_current(client) then
      client.isOpen = not client.isOpen
      for _, backend in ipairs(backends) do
        if client.isOpen then server(backend, client.name):set_ready() else server(backend, client.name):set_maint() end
      end
      if not client.isOpen then server("sockets", client.name):shut_sess() end
    end
  end
  steer()
end

-- Since `eraMs` a client has replaced no block. An answer to an earlier call is dropped.
local function begin_era(client) client.eraMs, client.committed = now(), -1 end

-- Ends the calls of one backend at a client that has failed. Their lanes decide whether they are sent again.
local function cut_off(client, backend)
  client.head, client.isKnown = nil, true
  judge()
  server(backend, client.name):shut_sess()
end

local function block_in(body)
  local function field(name)
    local _, at = body:find('"' .. name .. '":', 1, true)
    return at and body:match('^ *"(0x%x+)"', at + 1)
  end
  local block = { number = tonumber(field("number") or ""), hash = field("hash"), parent = field("parentHash") }
  return block.number and block.hash and block.parent and block
end

-- A kept connection can stall while its client is healthy, and every answer of that client waits for this question.
-- So a kept connection gets little time, and only a new one can show that the client has failed.
local function ask_client(client, text)
  if client.socket then
    local body, status = ask(client, "/", text)
    if status ~= 0 then return body, status end
  end
  local body, status = ask(client, "/", text)
  if client.socket then client.socket:settimeout(2 * slowMs / 1000) end
  return body, status
end

-- A header is small also when its block is full. A client without that method is asked for the block.
local function ask_block(client, tag)
  local function call(method, more) return ask_client(client, question(1, method, '["' .. tag .. '"' .. more .. "]")) end
  if not client.lacksHeaders then
    local body, status = call("eth_getHeaderByNumber", "")
    if status ~= 200 or block_in(body) then return block_in(body), status end
  end
  local body, status = call("eth_getBlockByNumber", ",false")
  local block = block_in(body)
  if tag == "latest" then client.lacksHeaders = block ~= nil end
  return block, status
end

local function stored_by(node) return tonumber(ask(node, "/evnode.v1.StoreService/GetState", "{}"):match('"lastBlockHeight": *"(%d+)"') or "") end

-- A single sequencer has no second client. Its store counts instead, and is asked before its client, which may have replaced a block.
local function stored_by_single(client)
  if not isSingle or client.name ~= source.name or client.head and client.committed >= client.head.number then return -1 end
  return stored_by(source) or -1
end

local function continues(client, old, new)
  if new.number <= old.number then return new.hash == old.hash end
  -- While its node did not follow, a block may have come and gone between two answers that are so far apart.
  if age(client.seenMs) > patienceMs and client.ledMs >= client.seenMs then return false end
  if new.number == old.number + 1 then return new.parent == old.hash end
  return (ask_block(client, string.format("0x%x", old.number)) or {}).hash == old.hash
end

-- A client that is ahead would put the others out. So it must have the block on which two clients agree, or it has another chain.
local function is_astray(client, new)
  local block = agreed
  if isSingle or block == nil or age(agreedMs) > silenceMaxMs or new.number <= block.number + 1 then return false end
  if client.comparedMs > client.eraMs and age(client.comparedMs) < slowMs then return false end
  local own = ask_block(client, string.format("0x%x", block.number))
  if own and own.hash ~= block.hash then return true end
  client.comparedMs = now()
  return false
end

-- `new` is a head that `glance` has just got.
local function inspect(client, new)
  local stored, status = new and -1 or stored_by_single(client), 200
  client.askedMs = now()
  if not new then new, status = ask_block(client, "latest") end
  if new and client.last and not continues(client, client.last, new) then begin_era(client) end
  client.isAstray = new and is_astray(client, new)
  client.napMs, client.askedMs = math.max(1, math.min(napMaxMs, age(client.askedMs) // 2)), nil
  client.isRefusing = status == 429
  if client.isRefusing then
    -- A full client is busy, not dead: its calls go on.
    client.isKnown, client.isSlow, client.heardMs = true, true, now()
  elseif not new or client.isAstray then
    client.last = nil
    begin_era(client)
    for _, backend in ipairs(backends) do cut_off(client, backend) end
  else
    if client.last == nil or new.hash ~= client.last.hash then client.headMs, client.committed = now(), new.number - 1 end
    client.head, client.last, client.committed = new, new, math.max(client.committed, new.number - 1)
    if stored >= new.number then client.committed = new.number end
    confirmed = math.max(confirmed, math.min(stored, new.number))
    client.answered, client.isKnown, client.seenMs = client.begun, true, now()
  end
  judge()
end

-- HAProxy's Lua cannot wake another task, and its shortest sleep takes 2 ms. So while `follow` rests, an answer borrows its
-- connection and asks by itself. HAProxy may end that answer at any moment, so `follow` still judges every new head.
local function glance(client)
  local isQuick = client.head and client.napMs < napMaxMs and not client.isRefusing and not client.lacksHeaders
  if not (isQuick and client.isResting and client.socket) or client.isWanted then return end
  local loan = { socket = client.socket, sinceMs = now() }
  client.loan, client.socket, client.begun = loan, nil, client.begun + 1
  local new = block_in((ask(loan, "/", question(1, "eth_getHeaderByNumber", '["latest"]'))))
  if client.loan ~= loan then return hang_up(loan) end
  client.loan, client.socket = nil, loan.socket
  if new and new.hash == client.last.hash then
    client.answered = client.begun
  else
    client.isResting, client.glanced = false, new
  end
end

-- Asks at once when an answer waits or the client lacks a shown block, and else after a rest.
local function follow(client)
  local glanced = client.glanced
  client.isResting, client.glanced = false, nil
  if not glanced then client.begun, client.isWanted = client.begun + 1, false end
  inspect(client, glanced)
  local beganMs = now()
  if client.isRefusing then core.msleep(20) end
  client.isResting = true
  while client.isResting and not (client.isWanted and client.head) and age(beganMs) < restMs do
    local isBusy = age(busyMs) < restMs
    core.msleep(isBusy and 1 or 10)
    if isBusy and client.isOpen and client.head.number < shown and age(beganMs) >= 5 then break end
    if client.loan and age(client.loan.sinceMs) > loanMs then break end
  end
  client.isResting = false
  while client.loan and age(client.loan.sinceMs) <= loanMs do core.msleep(1) end
  client.loan = nil
end

local function is_overdue(sinceMs, limitMs) return sinceMs ~= nil and age(sinceMs) > limitMs end

-- Reads must not wait for ever for a block that was shown on the word of one client, and that no client has any more.
-- While a client is silent that block may be a true one, which the others get after an election. So it is given more time.
-- A block that DA has is a true one, however long that takes.
local missedMs = nil
local function forget_unconfirmed()
  local heard, kept = 0, math.max(top, confirmed, floor)
  for _, client in ipairs(clients) do heard = heard + ((client.head or client.isAstray) and 1 or 0) end
  missedMs = shown and shown > kept and top >= 0 and (heard > 1 or isSingle) and (missedMs or now()) or nil
  if is_overdue(missedMs, heard == #clients and patienceMs or silenceMaxMs) then shown, shownHash = kept, nil end
end

local periodMs = now()
local function keep_watch()
  local isStopping = is(core.get_info().Stopping)
  isSingle, isCrowded = is_up(single), core.backends["lane-quick"]:get_stats().qcur > 0
  for _, client in ipairs(clients) do
    client.follows = isSingle or is_up(client.name)
    if isStopping or not client.follows then client.ledMs = now() end
    client.isSlow = client.isRefusing or is_overdue(client.askedMs, slowMs) or is_overdue(client.deliveryMs, slowMs)
    local isSilent = is_overdue(client.askedMs, patienceMs) and age(client.heardMs) > patienceMs
    if isSilent and (client.head or not client.isKnown) then cut_off(client, "chain") end
  end
  if age(periodMs) >= patienceMs then due, dueNext, periodMs = dueNext, math.max(top, confirmed), now() end
  forget_unconfirmed()
  judge()
  -- After a reload this process checks no role any more, and hands all new requests to the next one.
  if isStopping then
    for _, one in pairs(core.backends["sockets"].servers) do one:shut_sess() end
    local open = 0
    for name, backend in pairs(core.backends) do
      if name ~= "newest" and not name:find("^lane%-") then open = open + backend:get_stats().scur end
    end
    isOver = open == 0
  end
  core.msleep(100)
end

repeat_until_over(is_over, keep_watch)
repeat_until_over(is_over, wake_starving)

for _, client in ipairs(clients) do
  named[client.name], client.timeoutMs = client, silenceMaxMs
  client.eraMs, client.heardMs, client.seenMs, client.ledMs, client.committed, client.isOpen = 0, 0, 0, 0, -1, false
  -- These count the proxy's questions for the head.
  client.begun, client.answered, client.doubted, client.napMs, client.comparedMs = 0, 0, 0, 1, 0
  repeat_until_over(is_over, function() follow(client) end, function()
    hang_up(client)
    if client.name == source.name then hang_up(source) end
  end)
end
source.timeoutMs = patienceMs
