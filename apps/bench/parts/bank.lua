-- SPDX-License-Identifier: BSD-3-Clause
-- Generates the requests of bank_load.py for wrk. The arguments are the workload and a prefix that makes names unique.
local workload, prefix
local count = 0
local kinds = {"amalgamate", "balance", "check", "deposit", "save"}

function init(args)
  workload, prefix = args[1], args[2]
  math.randomseed(os.time())
end

-- There are 10 000 customers. With skew, 90 % of the choices fall on 100 of them.
local function customer()
  if workload == "skewed" and math.random() < 0.9 then return math.random(100) end
  return math.random(10000)
end

local function post(path, body, ...) return wrk.format("POST", path, {}, body:format(...)) end

function request()
  count = count + 1
  local name = prefix .. "-" .. count
  if workload == "keyed" then return post("/keyed/checking/" .. customer() .. "/change", '{"cents": 1}') end
  if workload == "workflow" then return post("/workflows/checkout/" .. name .. "?wait_ms=5000", '{"amount": 1}') end
  if workload == "sleeper" then return post("/workflows/checkout/" .. name, '{"sleeps": true}') end
  if workload == "transfer" then
    return post("/services/teller/transfer", '{"name": "%s", "from": "%d", "to": "%d"}', name, customer(), customer())
  end
  local kind = "payment"
  if math.random() >= 0.25 then kind = kinds[math.random(#kinds)] end
  return post("/services/teller/smallbank", '{"name": "%s", "kind": "%s", "customer": "%d", "other": "%d"}', name, kind, customer(), customer())
end

function done(summary, latency)
  local errors = summary.errors
  print(summary.requests, summary.duration, latency:percentile(50), latency:percentile(99), latency.max, errors.status,
        errors.connect + errors.read + errors.write + errors.timeout)
end
