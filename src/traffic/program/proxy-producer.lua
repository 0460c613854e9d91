-- Finds the node that can make a block now. HAProxy's checks know only who leads, and a leader accepts transactions also while
-- it waits for its clock, its guard or its store. It loses them if it ends before its next block.
-- Each time of a node is compared with a node's clock, and never with that of the proxy's host.

-- A leader without a block for this long may hang.
local blockWithinMs = 5000
-- A follower refuses a block that is further ahead of its clock.
local aheadMaxMs = 60000
-- The producer is asked this often while requests wait, and else after a rest. A follower is asked whether it runs, and for its clock and its last block.
local hurriedMs, restMs, followerRestMs = 100, 400, 250
-- A leader that has lost its majority has exited after this time.
local exitsWithinMs = 4000

local beganMs = now()
-- The node that gets requests, and when it last made a block or began to get them.
local producer, movedMs = nil, beganMs
-- When the newest block of a producer began, at the earliest, and when the proxy saw it. It has all that was in the node's queue by then.
local drainedMs, grewMs = 0, 0
-- When a request last waited.
local waitedMs = beganMs

-- HAProxy's Lua could convert a date only in the time zone of its host.
local function epoch_ms(year, month, day, hour, minute, second)
  local years, months = year - (month <= 2 and 1 or 0), (month + 9) % 12
  local days = years * 365 + years // 4 - years // 100 + years // 400 + (153 * months + 2) // 5 + day - 719469
  return math.floor((((days * 24 + hour) * 60 + minute) * 60 + second) * 1000)
end

local function date_in(headers)
  local day, name, year, hour, minute, second = (headers["date"] or ""):match("(%d+) (%a%a%a) (%d+) (%d+):(%d+):(%d+)")
  local at = name and ("JanFebMarAprMayJunJulAugSepOctNovDec"):find(name, 1, true)
  return at and epoch_ms(tonumber(year), at // 3 + 1, day, hour, minute, second)
end

local function block_in(state)
  local year, month, day, hour, minute, second = state:match('"lastBlockTime": *"(%d+)-(%d+)-(%d+)T(%d+):(%d+):(%d+%.?%d*)Z')
  return year and {
    height = tonumber(state:match('"lastBlockHeight": *"(%d+)"') or 0),
    timeMs = epoch_ms(tonumber(year), tonumber(month), day, hour, minute, second),
  }
end

-- The test application's state root has no limit, so only the first piece of an answer is read.
local function ask_once(node, path)
  local first = ""
  local isOk, status, headers = pcall(function()
    local status, headers = post(node, path, "{}", "Connection: close\r\n")
    if status then read_pieces(node, headers, function(piece) first = piece return false end) end
    return status, headers
  end)
  hang_up(node)
  if isOk and status then return status, headers, first end
end

-- A node's clock is at most `offsetMs` ahead of `now`. Each answer names a whole second, so several together are more exact.
local function set_clock(node, dateMs, askedMs)
  local least, most = dateMs - now(), dateMs + 1000 - askedMs
  node.offsetMs = node.offsetMs and node.offsetMs >= least and math.min(node.offsetMs, most) or most
end

local function inspect(node)
  local askedMs, before = now(), node.block
  local status, headers, state = ask_once(node, "/evnode.v1.StoreService/GetState")
  local dateMs, block = status and date_in(headers), status and block_in(state)
  node.answers = dateMs and block and true or false
  node.silentMs = not node.answers and (node.silentMs or now()) or nil
  if not node.answers then return end
  set_clock(node, dateMs, askedMs)
  -- A block that it has got as a follower says nothing about it as a leader.
  if node.ledMs and before and block.height > before.height and node.askedMs >= node.ledMs then node.roseMs = now() end
  node.block, node.askedMs = block, askedMs
  -- Only the node knows its block time for sure. It calls itself ready for five of those, which a busy leader of a fast chain never meets.
  if node.ledMs and not isLazy and age(node.roseMs or 0) > blockWithinMs - 2 * restMs then node.isReady = ask_once(node, "/health/ready") == 200 end
end

-- A node makes no block before the time of the chain's last one, and calls itself ready meanwhile.
local function is_future(block, node) return block.timeMs > now() + node.offsetMs end

local function count_members(is_such)
  local count = 0
  for _, other in ipairs(nodes) do
    if other.name ~= single and other.block and is_such(other) then count = count + 1 end
  end
  return count
end

-- Such a leader accepts transactions until it exits. Its next block, or its survival, shows that only the proxy has lost its followers.
local function may_lack_majority(node)
  local answering, lostMs = 0, 0
  for _, other in ipairs(nodes) do
    if other.name ~= single then answering, lostMs = answering + (other.silentMs and 0 or 1), math.max(lostMs, other.silentMs or 0) end
  end
  return 2 * answering <= #nodes - 1 and age(lostMs) < exitsWithinMs and (node.roseMs or 0) < lostMs + 2 * restMs
end

local function can_produce(node)
  if not (node.ledMs and node.answers) or is_future(node.block, node) then return false end
  local isMember = node.name ~= single
  if isMember and may_lack_majority(node) then return false end
  -- Its followers end at its blocks, and then it does.
  if isMember and 2 * count_members(function(other) return node.offsetMs - other.offsetMs > aheadMaxMs end) > #nodes - 1 then return false end
  if node.roseMs and age(node.roseMs) < blockWithinMs then return true end
  -- Raft has a block that this leader cannot store yet.
  if isMember and count_members(function(other) return other.block.height > node.block.height and is_future(other.block, node) end) > 0 then return false end
  if isLazy then return true end
  -- A new leader is ready on the strength of the old one's last block. So it must make one itself, unless blocks are rare or it led before a reload.
  return node.isReady and (not isMember or age(node.ledMs) > blockWithinMs or node.ledMs - beganMs < 2 * restMs)
end

local function judge(node)
  local isOpen = can_produce(node) and true or false
  if isOpen ~= node.isOpen then
    if isOpen then server("chain", node.name):set_ready() else server("chain", node.name):set_maint() end
    if isOpen then movedMs = now() end
    node.isOpen = isOpen
  end
  if isOpen then producer = node elseif producer == node then producer = nil end
  if not isOpen then return end
  if node.block.timeMs ~= node.drainedAt then node.drainedAt, grewMs, movedMs = node.block.timeMs, now(), now() end
  drainedMs = math.max(drainedMs, node.block.timeMs - node.offsetMs)
end

-- After a reload this process only follows the blocks while the end of a body waits for them.
local function is_over() return is(core.get_info().Stopping) and age(waitedMs) > 2000 end

for _, node in ipairs(nodes) do
  local triedMs = 0
  node.timeoutMs = 2000
  repeat_until_over(is_over, function()
    local leads = is_up(node.name)
    if leads ~= (node.ledMs ~= nil) then
      node.ledMs, node.roseMs, node.isReady, node.answers, triedMs = leads and now() or nil, nil, false, false, 0
    end
    if not node.isOpen or not leads or may_lack_majority(node) then judge(node) end
    local isHurried = age(waitedMs) < 1000
    if (leads or node.name ~= single) and age(triedMs) >= (not leads and followerRestMs or isHurried and hurriedMs or restMs) then
      triedMs = now()
      inspect(node)
      judge(node)
    end
    core.msleep(50)
  end)
end
