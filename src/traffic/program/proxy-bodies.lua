-- Refuses a body that no block can hold, and counts one that names no length.

local tooLarge = "no block can hold this transaction: the limit is " .. transactionBytesMax .. " bytes\n"

-- Many clients read no answer until they have sent everything.
core.register_service("too_large", "http", function(applet)
  while #applet:receive(16384) > 0 do end
  applet:set_status(413)
  applet:add_header("content-type", "text/plain")
  applet:add_header("content-length", #tooLarge)
  applet:start_response()
  applet:send(tooLarge)
end)

-- A node takes no transaction from a body without its end. So the last byte stays here until the size is known and has its turn.
local Count = { id = "evha's count of a body" }
Count.__index = Count

function Count:new() return setmetatable({ passed = 0 }, Count) end

function Count:start_analyze(_, channel)
  if not channel:is_resp() then filter.register_data_filter(self, channel) end
end

function Count:http_payload(txn, message)
  if self.isPassed or not txn:get_var("txn.chunked") then return end
  local waiting = #(message:body() or "")
  if self.passed + waiting > transactionBytesMax then
    self.passed = self.passed + waiting
    end_ticket(txn:get_var("txn.ticket") or 0)
    message:remove()
    return
  end
  if not message:eom() then
    self.passed = self.passed + math.max(0, waiting - 1)
    return math.max(0, waiting - 1)
  end
  local ticket = txn:get_var("txn.ticket")
  -- Without a ticket the request is on its way to a newer process.
  if ticket == nil then return end
  end_ticket(ticket)
  self.turn, self.endedMs = self.turn or turn_for(ends, self.passed + waiting + wrappingBytes), self.endedMs or now()
  local id = self.turn()
  if id then
    self.isPassed = true
    return end_ticket(id, true)
  end
  if age(self.endedMs) > waitMaxMs then return txn:done({ status = 503 }) end
  filter.wake_time(look_ms())
  return 0
end

function Count:http_end(txn, message)
  if message:is_resp() or self.passed <= transactionBytesMax then return end
  txn:done({ status = 413, headers = { ["content-type"] = { "text/plain" } }, body = tooLarge })
end

-- HAProxy has filters in Lua from version 2.5 on.
if core.register_filter then
  Count.flags = filter.FLT_CFG_FL_HTX
  core.register_filter("count_body", Count, function(count) return count end)
end
