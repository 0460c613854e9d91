-- Passes held requests on in their order, and no faster than blocks take them. A node puts its whole queue into one block, and
-- if that block fits into no blob, no later block ever becomes final (node.md: Blob limit).
-- So the proxy counts the bytes that it has passed on until a block has them. From a hold until its last request is in a block,
-- that count stays within the proxy's share of one portion. At other times no request waits.

local shareBytes = portionBytes // proxies
-- A block adds up to five bytes to each transaction.
local wrappingBytes = 5
-- A request that has no answer after this time counts as arrived, so that a stalled sender holds up nobody for long.
local arrivesWithinMs = 15000
-- HAProxy does not say when it has ended a waiting request. One that has not looked for this long has lost its place.
local goneMs = 5000
-- A lazy chain makes no block for requests without a transaction. It has none if it rests for this long.
local idleMs = queuedAfterMs + blockMs + 30000

-- The bytes that no block may have yet. They are those of the tickets `underWay`, and those that have `arrived` at the node.
local unsealed, underWay, arrived = 0, {}, {}

-- The process before this one may have just passed on a whole share.
local function assume_share()
  local entry = { bytes = shareBytes - shareBytes // 8, atMs = now(), isAssumed = true }
  for at = #arrived, 1, -1 do
    if arrived[at].isAssumed then unsealed = unsealed - table.remove(arrived, at).bytes end
  end
  arrived[#arrived + 1], unsealed = entry, unsealed + entry.bytes
end
assume_share()

-- The ends of bodies go first, because the node has the rest of them already.
local ends, requests = { first = 1, last = 0 }, { first = 1, last = 0 }
local lastId = 0

-- A waiting request looks this often. A crowd must leave HAProxy the time for its checks.
local function look_ms() return math.min(1000, 100 + (requests.last - requests.first) // 4) end

local function is_paced() return waitedMs + queuedAfterMs > drainedMs end

local function note_arrived(bytes)
  local last = arrived[#arrived]
  if last and not last.isAssumed and now() <= last.atMs then
    last.bytes = last.bytes + bytes
  else
    arrived[#arrived + 1] = { bytes = bytes, atMs = now() + 50 }
  end
end

-- Without `isArrived` the ticket's bytes count no more.
local function end_ticket(id, isArrived)
  local ticket = underWay[id]
  if ticket == nil then return end
  underWay[id] = nil
  if isArrived then note_arrived(ticket.bytes) else unsealed = unsealed - ticket.bytes end
end

-- On a lazy chain the block with these bytes may be the last, and begin too early to prove that it has them.
local function is_sealed(entry)
  if entry.atMs + queuedAfterMs <= drainedMs then return true end
  local restedMs = age(math.max(movedMs, entry.atMs))
  return isLazy and producer ~= nil and restedMs > (grewMs > entry.atMs and queuedAfterMs + blockMs + 1000 or idleMs)
end

-- A request above the share goes alone. Two of those could fill a blob, so the proxies take turns by the producer's clock.
local function is_own_turn()
  local turnMs, clockMs = queuedAfterMs + blockMs + 2000, now() + producer.offsetMs
  return proxies == 1 or clockMs // turnMs % proxies == place and clockMs % turnMs < 1000
end

local function fits(bytes) return unsealed + bytes <= shareBytes or unsealed == 0 and is_own_turn() end

-- Returns whether the queue is empty.
local function grant(queue)
  while queue.first <= queue.last do
    local ticket = queue[queue.first]
    if age(ticket.lookedMs) > goneMs then
      ticket.isDropped = true
    elseif producer and fits(ticket.bytes) then
      lastId = lastId + 1
      ticket.id, ticket.grantedMs, underWay[lastId], unsealed = lastId, now(), ticket, unsealed + ticket.bytes
    else
      return false
    end
    queue[queue.first], queue.first = nil, queue.first + 1
  end
  return true
end

local function grant_all() return grant(ends) and grant(requests) end

local function enqueue(queue, bytes)
  local ticket = { bytes = bytes, lookedMs = now() }
  queue.last = queue.last + 1
  queue[queue.last] = ticket
  grant_all()
  return ticket
end

-- A hold counts from the moment of evha's order, before the program has noticed it.
-- The fetch `srv_is_up` writes into the string that Lua gives it, which makes each further call slower until a crowd stalls the proxy.
local askedAtMs, askedOf, wasUp = 0, nil, false
local function is_open()
  if producer == nil then return false end
  if now() ~= askedAtMs or producer ~= askedOf then askedAtMs, askedOf, wasUp = now(), producer, is_up(producer.name) end
  return wasUp
end

-- Returns a function that says whether these bytes may pass now, by the id of their ticket. The id 0 needs no end.
local function turn_for(queue, bytes)
  local ticket = nil
  return function()
    if (bytes == 0 or ticket == nil and not is_paced()) and is_open() then
      unsealed = unsealed + bytes
      note_arrived(bytes)
      return 0
    end
    if bytes > 0 and (ticket == nil or ticket.isDropped) then ticket = enqueue(queue, bytes) end
    if ticket and ticket.id then
      ticket.isTaken = is_open()
      if ticket.isTaken then return ticket.id end
      end_ticket(ticket.id)
      ticket = nil
    end
    waitedMs = now()
    if ticket then ticket.lookedMs = waitedMs end
  end
end

repeat_until_over(is_over, function()
  for id, ticket in pairs(underWay) do
    ticket.isDropped = not ticket.isTaken and age(ticket.lookedMs) > goneMs
    if ticket.isDropped or age(ticket.grantedMs) > arrivesWithinMs then end_ticket(id, ticket.isTaken) end
  end
  while arrived[1] and is_sealed(arrived[1]) do unsealed = unsealed - table.remove(arrived, 1).bytes end
  grant_all()
  core.msleep(50)
end)

-- The end of a body cannot move to the newest process, so that one leaves room for it.
repeat_until_over(is_over, function()
  if is(core.get_info().Stopping) then ask(newest, stillPassing, "", "Connection: close\r\n") end
  core.msleep(100)
end)

core.register_service("assume_share", "http", function(applet)
  assume_share()
  applet:set_status(200)
  applet:add_header("content-length", 0)
  applet:start_response()
end)

-- A body in chunks gets its true turn at its end. This guess only keeps the node from holding many large ones until then.
local function guess_bytes(txn)
  if is_open() and not is_paced() then return 0 end
  core.msleep(50)
  local seen = txn.f:req_body_len() or 0
  return seen < seenBytesMax and seen + 1 or shareBytes // 16
end

-- HAProxy's own retries cannot notice a reload, so a request waits here. It has no ticket if it has waited in vain.
core.register_action("await_turn", { "http-req" }, function(txn)
  local cameMs, date = now(), txn.f:date(0, "ms")
  -- Some applications take a transaction from the query.
  local bytes = (txn:get_var("txn.chunked") and guess_bytes(txn) or txn:get_var("txn.bytes") or 0) + #(txn.f:query() or "")
  local turn = turn_for(requests, bytes > 0 and bytes + wrappingBytes or 0)
  while age(cameMs) <= waitMaxMs and not is(txn.f:stopping()) do
    local id = turn()
    if id then return txn:set_var("txn.ticket", id) end
    txn:set_var("txn.came", date)
    core.msleep(look_ms())
  end
end)

-- This must not be a rule of `http-after-response`. HAProxy runs those within the filter's refusal, and Lua within Lua ends the process.
core.register_action("note_arrived", { "http-res" }, function(txn) end_ticket(txn:get_var("txn.ticket"), true) end)
