-- What callers have seen and DA has is never taken back. A file keeps that over a reload or a restart of the proxy.

-- The highest block that the proxy has ever shown, and the highest one up to there that DA has.
local reached, floor = -1, -1

-- HAProxy gives up root's rights after it has loaded the program, so the file stays open.
assert(io.open(floorPath, "a")):close()
local floorFile = assert(io.open(floorPath, "r+"))
floorFile:setvbuf("no")

local function keep_floor(newReached, newFloor)
  reached, floor = newReached, newFloor
  floorFile:seek("set")
  floorFile:write(string.format("%20d %20d\n", reached, floor))
end

-- The process from before a reload still answers for a while, and writes there too.
local function raise_floor(newReached, newFloor)
  floorFile:seek("set")
  local keptReached, keptFloor = (floorFile:read(42) or ""):match("(%-?%d+) +(%-?%d+)\n")
  keptReached, keptFloor = tonumber(keptReached or -1), tonumber(keptFloor or -1)
  reached, floor = math.max(reached, keptReached, newReached), math.max(floor, keptFloor, newFloor)
  if reached > keptReached or floor > keptFloor then keep_floor(reached, floor) end
end

raise_floor(-1, -1)
