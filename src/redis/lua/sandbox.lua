-- Builds the globals of scripts. Returns them, and the function that runs a script.
--
-- A function of C gets no chance to check the limits. Those that can run long are replaced, or pay in advance.
local host = ...
local error, ipairs, pcall, select, tonumber, tostring, type, unpack =
  error, ipairs, pcall, select, tonumber, tostring, type, unpack
local concat, floor, format, rep, sub = table.concat, math.floor, string.format, string.rep, string.sub
local search, spend = host.search, host.spend

-- The state of the running script.
local command, random_state, json_settings

-- A library is an empty table that stands for its fields. Only rawset and table.insert could fill it, and they refuse.
local READ_ONLY = "Attempt to modify a readonly table"
local fields_of, shown_metatable = {}, {}
local function refuse() error(READ_ONLY, 2) end

local function sealed(fields, proxy)
  proxy = proxy or {}
  fields_of[proxy] = fields
  return setmetatable(proxy, { __index = fields, __newindex = refuse, __metatable = shown_metatable })
end

sealed({}, shown_metatable)

local function copy(from, names)
  local to = {}
  for name in string.gmatch(names, "%S+") do to[name] = from[name] end
  return to
end

local function text(value, place, name)
  if type(value) == "string" then return value end
  if type(value) == "number" then return tostring(value) end
  error(format("bad argument #%d to '%s' (string expected, got %s)", place, name, type(value)), 3)
end

local function integer(value, default)
  if value == nil and default then return default end
  local number = tonumber(value)
  if not number or number ~= number then error("bad argument (number expected, got " .. type(value) .. ")", 3) end
  return number < 0 and -floor(-number) or floor(number)
end

local globals = copy(_G, "_VERSION assert error getmetatable ipairs rawequal select tonumber type")

local function no_table(value, name)
  error(format("bad argument #1 to '%s' (table expected, got %s)", name, type(value)), 3)
end

for name, writes in pairs({ next = false, rawget = false, rawset = true, setmetatable = true }) do
  local raw = _G[name]
  globals[name] = function(subject, ...)
    if type(subject) ~= "table" then no_table(subject, name) end
    if writes and fields_of[subject] then error(READ_ONLY, 2) end
    return raw(fields_of[subject] or subject, ...)
  end
end

function globals.pairs(subject)
  if type(subject) ~= "table" then no_table(subject, "pairs") end
  return fields_of[subject] and globals.next or next, subject, nil
end

-- Errors. A handler runs after the stack has unwound: inside the hook, nothing would count its steps.

-- The pcall of Lua 5.1 has no room for its status after 20 results, and a debug build then aborts. So they travel in a table.
local function list(...) return { count = select("#", ...), ... } end
local function listing(...) return list((...)(select(2, ...))) end
local bare_pcall, own_place = pcall, select(2, pcall(listing, error, ""))

function pcall(...)
  local ok, result = bare_pcall(listing, ...)
  if ok then return true, unpack(result, 1, result.count) end
  if type(result) == "string" and sub(result, 1, #own_place) == own_place then result = sub(result, #own_place + 1) end
  return false, result
end

local function checked(ok, ...)
  if ok then return true, ... end
  return false, host.caught((...))
end

local function with_text(ok, ...)
  if not ok and type((...)) == "table" and type(rawget((...), "err")) == "string" then return false, (...).err end
  return ok, ...
end

local function handled(handler, ok, ...)
  if ok then return true, ... end
  return false, (select(2, checked(pcall(handler, (...)))))
end

function globals.pcall(...) return with_text(checked(pcall(...))) end
function globals.xpcall(work, handler) return handled(handler, checked(pcall(work))) end

-- Addresses differ from run to run.
function globals.tostring(value)
  local kind, meta = type(value), getmetatable(value)
  local has_address = kind == "table" or kind == "function" or kind == "userdata"
  if has_address and not (type(meta) == "table" and rawget(meta, "__tostring")) then return kind .. ": 0x0" end
  return tostring(value)
end

function globals.unpack(list, first, last)
  if type(list) ~= "table" then no_table(list, "unpack") end
  first, last = integer(first, 1), integer(last, #list)
  if first > last then return end
  if last - first >= 8000 or first <= -2^31 or last >= 2^31 - 1 then error("too many results to unpack", 2) end
  -- Each argument takes the place of a result on the stack.
  if first == 1 and last == #list then return unpack(list) end
  return unpack(list, first, last)
end

-- Strings.

local strings = copy(string, "byte char format len lower reverse sub upper")

local function find(subject, pattern, first, is_plain)
  if first < 0 then first = #subject + first + 1 end
  first = first < 1 and 1 or first > #subject and #subject + 1 or first
  if is_plain then return search(subject, pattern, first, "plain") end
  if sub(pattern, 1, 1) == "^" then return search(subject, sub(pattern, 2), first, "here") end
  return search(subject, pattern, first, nil)
end

-- The captures of a match, or the whole match if the pattern has none.
local function captures(subject, first, last, ...)
  if not first then return nil end
  if select("#", ...) == 0 then return sub(subject, first, last) end
  return ...
end

local function or_nil(first, ...) return first, ... end

function strings.find(subject, pattern, first, is_plain)
  subject, pattern = text(subject, 1, "find"), text(pattern, 2, "find")
  -- As in Lua, a `)` alone does not make a pattern.
  is_plain = is_plain or not search(pattern, "[%^%$%*%+%?%.%(%[%%%-]", 1, nil)
  return or_nil(find(subject, pattern, integer(first, 1), is_plain))
end

function strings.match(subject, pattern, first)
  subject = text(subject, 1, "match")
  return captures(subject, find(subject, text(pattern, 2, "match"), integer(first, 1)))
end

function strings.gmatch(subject, pattern)
  subject, pattern = text(subject, 1, "gmatch"), text(pattern, 2, "gmatch")
  local at = 1
  local function advance(first, last, ...)
    if not first then return end
    at = last < first and first + 1 or last + 1
    return captures(subject, first, last, ...)
  end
  return function() return advance(search(subject, pattern, at, nil)) end
end

local function expand(template, whole, ...)
  local parts, at = {}, 1
  while true do
    local percent = search(template, "%", at, "plain")
    parts[#parts + 1] = sub(template, at, percent and percent - 1)
    if not percent then return concat(parts) end
    local sign = sub(template, percent + 1, percent + 1)
    local index = tonumber(sign)
    if index and index > select("#", ...) then error("invalid capture index", 0) end
    parts[#parts + 1] = index == 0 and whole or index and (select(index, ...)) or sign
    at = percent + 2
  end
end

local function replacement(subject, with, first, last, ...)
  if not first then return end
  local whole, new = sub(subject, first, last), nil
  if type(with) == "table" then
    new = with[(captures(subject, first, last, ...))]
  elseif type(with) == "function" then
    new = with(captures(subject, first, last, ...))
  else
    new = expand(with, whole, captures(subject, first, last, ...))
  end
  if new and type(new) ~= "string" and type(new) ~= "number" then
    error("invalid replacement value (a " .. type(new) .. ")", 0)
  end
  return first, last, new or whole
end

function strings.gsub(subject, pattern, with, most)
  subject, pattern = text(subject, 1, "gsub"), text(pattern, 2, "gsub")
  if type(with) ~= "table" and type(with) ~= "function" then with = text(with, 3, "gsub") end
  most = integer(most, #subject + 1)
  local mode = nil
  if sub(pattern, 1, 1) == "^" then pattern, mode, most = sub(pattern, 2), "here", most < 1 and most or 1 end
  local parts, copied, at, count = {}, 0, 1, 0
  while count < most do
    local first, last, new = replacement(subject, with, search(subject, pattern, at, mode))
    if not first then break end
    parts[#parts + 1] = sub(subject, copied + 1, first - 1)
    parts[#parts + 1] = new
    copied, at, count = last, last < first and first + 1 or last + 1, count + 1
  end
  parts[#parts + 1] = sub(subject, copied + 1)
  return concat(parts), count
end

function strings.rep(part, count)
  part, count = text(part, 1, "rep"), integer(count)
  if part == "" or count < 1 then return "" end
  spend(count * #part / 16)
  return rep(part, count)
end

globals.string = sealed(strings)
local of_strings = getmetatable("")
of_strings.__index, of_strings.__metatable = strings, false

-- Tables.

local tables = copy(table, "getn maxn remove")
local insert, sort = table.insert, table.sort

function tables.concat(list, separator, first, last)
  if type(list) == "table" then spend(#list) end
  return concat(list, separator, first, last)
end

function tables.insert(list, ...)
  if fields_of[list] then error(READ_ONLY, 2) end
  if select("#", ...) == 2 and type(list) == "table" then
    local place = integer((...))
    if place <= -2^31 or place >= 2^31 then error("bad argument #2 to 'insert' (position out of bounds)", 2) end
    if place < #list then spend((#list - place) / 4) end
  end
  return insert(list, ...)
end

local function less(left, right) return left < right end

function tables.sort(list, order)
  order = order or less
  -- The order may be a function of C.
  return sort(list, function(left, right) return order(left, right) end)
end

globals.table = sealed(tables)

-- Numbers. The generator is that of Park and Miller.

local numbers = copy(math, [[abs acos asin atan atan2 ceil cos cosh deg exp floor fmod frexp huge ldexp log log10 max min
  mod modf pi pow rad sin sinh sqrt tan tanh]])

function numbers.randomseed(seed) random_state = integer(seed) % 2147483646 + 1 end

function numbers.random(low, high)
  random_state = random_state * 48271 % 2147483647
  local fraction = (random_state - 1) / 2147483646
  if not low then return fraction end
  if not high then low, high = 1, low end
  low, high = integer(low), integer(high)
  if low > high then error("bad argument to 'random' (interval is empty)", 2) end
  return low + floor(fraction * (high - low + 1))
end

globals.math = sealed(numbers)

local bit = {}
for _, name in ipairs({ "tobit", "bnot", "bswap" }) do
  bit[name] = function(number) return host.bits(name, number, 0) end
end
for _, name in ipairs({ "lshift", "rshift", "arshift", "rol", "ror" }) do
  bit[name] = function(number, count) return host.bits(name, number, count) end
end
for _, name in ipairs({ "band", "bor", "bxor" }) do
  bit[name] = function(first, ...)
    local result = host.bits("tobit", first, 0)
    for _, number in ipairs({ ... }) do result = host.bits(name, result, number) end
    return result
  end
end

function bit.tohex(number, digits)
  digits = integer(digits, 8)
  local all = format(digits < 0 and "%08X" or "%08x", bit.tobit(number) % 2^32)
  return sub(all, math.max(9 - math.abs(digits), 1))
end

globals.bit = sealed(bit)

-- Formats.

local cjson = { null = host.null }

-- A setting holds until the end of its script.
for name, default in pairs({
  decode_max_depth = 1000, encode_max_depth = 1000, encode_invalid_numbers = false, encode_keep_buffer = true,
}) do
  cjson[name] = function(value)
    if value ~= nil then
      if type(value) ~= type(default) or type(value) == "number" and not (value >= 1 and value < 2^31) then
        error(format("bad argument #1 to '%s' (%s expected)", name, default == 1000 and "positive number" or "boolean"), 2)
      end
      json_settings[name] = value
    end
    if json_settings[name] == nil then return default end
    return json_settings[name]
  end
end

function cjson.encode(value) return host.json_encode(value, cjson.encode_max_depth(), cjson.encode_invalid_numbers()) end
function cjson.decode(json) return host.json_decode(text(json, 1, "decode"), cjson.decode_max_depth()) end

globals.cjson = sealed(cjson)

-- Returns the offset of the rest, or -1 at the end, and the values.
local function unpack_limit(bytes, most, offset)
  bytes, most, offset = text(bytes, 1, "unpack"), integer(most), integer(offset, 0)
  if most < 0 or offset < 0 or offset > #bytes then error("the limit or the offset to unpack is out of range", 2) end
  local values, count = {}, 0
  while offset < #bytes and count < most do
    count = count + 1
    values[count], offset = host.unpack(bytes, offset)
  end
  return offset < #bytes and offset or -1, globals.unpack(values, 1, count)
end

globals.cmsgpack = sealed({
  pack = function(...)
    local parts = { ... }
    for place = 1, select("#", ...) do parts[place] = host.pack(parts[place]) end
    return concat(parts)
  end,
  unpack = function(bytes) return select(2, unpack_limit(bytes, math.huge)) end,
  unpack_one = function(bytes, offset) return unpack_limit(bytes, 1, offset) end,
  unpack_limit = unpack_limit,
})

-- Redis. Effects are always what is replicated, and scripts do not write to the node's log.

local redis = {
  LOG_DEBUG = 0, LOG_VERBOSE = 1, LOG_NOTICE = 2, LOG_WARNING = 3, REDIS_VERSION = "7.2.0", REDIS_VERSION_NUM = 0x070200,
  REPL_NONE = 0, REPL_AOF = 1, REPL_SLAVE = 2, REPL_REPLICA = 2, REPL_ALL = 3,
  log = function() end,
  replicate_commands = function() return true end,
  status_reply = function(status) return { ok = text(status, 1, "status_reply") } end,
}

-- Whether the script has asked for RESP3.
local resp3

function redis.pcall(...) return command({ ... }, select("#", ...), false, resp3) end

function redis.call(...)
  local reply = command({ ... }, select("#", ...), false, resp3)
  if type(reply) == "table" and reply.err then error(reply) end
  return reply
end

function redis.acl_check_cmd(...)
  local reply = command({ ... }, select("#", ...), true)
  if type(reply) == "table" then error(reply) end
  return reply == 1
end

function redis.error_reply(message)
  message = text(message, 1, "error_reply")
  if sub(message, 1, 1) == "-" then message = sub(message, 2) end
  return { err = search(message, " ", 1, "plain") and message or "ERR " .. message }
end

function redis.sha1hex(...)
  if select("#", ...) ~= 1 then error("wrong number of arguments", 2) end
  return host.sha1hex(text((...), 1, "sha1hex"))
end

function redis.set_repl(flags)
  if flags ~= redis.REPL_ALL then error("Invalid replication flags: all writes are replicated, as with REPL_ALL", 2) end
end

function redis.setresp(version)
  version = tonumber(version)
  if version ~= 2 and version ~= 3 then error("RESP version must be 2 or 3.", 2) end
  resp3 = version == 3
end

globals.redis = sealed(redis)
globals.server = globals.redis

-- A script cannot name its environment, so nothing can store a field there.
globals._G = sealed(globals)
setmetatable(globals, {
  __index = function(_, name)
    error("Script attempted to access nonexistent global variable '" .. globals.tostring(name) .. "'", 2)
  end,
})
local environment = setmetatable({}, {
  __index = globals,
  __newindex = refuse,
})

return environment, function(script, run_command, keys, values, seed)
  command, globals.KEYS, globals.ARGV, json_settings, resp3 = run_command, keys, values, {}, false
  numbers.randomseed(seed)
  local ok, result = checked(pcall(script))
  command, globals.KEYS, globals.ARGV = nil, nil, nil
  return ok, result, resp3
end
