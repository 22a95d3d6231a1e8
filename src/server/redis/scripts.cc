#include "server/redis/scripts.h"

#include <fmt/format.h>

#include <array>
#include <string>

namespace rkv::redis {
namespace {

// Entries and transactions. The numbers of a transaction are those of src/model/kv/transaction.h,
// and the outcomes those of kv::Applied. Numbers stay below 2^53, up to which Lua's are exact.
constexpr const char* kCommon = R"lua(
local POSITION, EPOCH, LOST, INDEX = KEYS[1], KEYS[2], KEYS[3], KEYS[4]
local VALUE_MAX, VALUES_MAX, RESULT_MAX, RANGE_MAX = 1048576, 16777216, 1114112, 10000
local HEADER_MAX = 64
local APPLIED, NOT_FOUND, EXPIRED, INVALID, OVER_LIMIT, LOST_SEEN, FOREIGN = 1, 2, 3, 4, 5, 7, 8

local function text(number) return string.format('%.0f', number) end

local function data_of(entry)
  return text(entry.version) .. ' ' .. text(entry.created) .. ' ' .. text(entry.modified) .. ' ' ..
         entry.value .. (entry.tail or '')
end

-- False if there is no such key. Without its value, little of a long one is copied.
local function load(key, wants_value)
  local data
  if wants_value then
    data = redis.call('GET', 'rkv/' .. key)
  else
    data = redis.call('GETRANGE', 'rkv/' .. key, 0, HEADER_MAX)
  end
  if not data or data == '' then return false end
  local version, created, modified, from = string.match(data, '^(%d+) (%d+) (%d+) ()')
  if not version then error({FOREIGN, 0, 0, key}) end
  return {version = tonumber(version), created = tonumber(created), modified = tonumber(modified),
          value = wants_value and string.sub(data, from) or nil}
end

-- Lua compares strings as the locale of the server says, and not their bytes.
local function is_less(a, b)
  local shorter, at, step = math.min(#a, #b), 1, 1024
  while at + step <= shorter and
        string.sub(a, at, at + step - 1) == string.sub(b, at, at + step - 1) do
    at = at + step
  end
  for i = at, shorter do
    local x, y = string.byte(a, i), string.byte(b, i)
    if x ~= y then return x < y end
  end
  return #a < #b
end

local function insert_in_order(keys, key)
  local low, high = 1, #keys + 1
  while low < high do
    local middle = math.floor((low + high) / 2)
    if is_less(keys[middle], key) then low = middle + 1 else high = middle end
  end
  table.insert(keys, low, key)
end

local function holds(relation, a, b)
  if relation == '1' then return a == b end
  if relation == '2' then return a ~= b end
  if relation == '4' then a, b = b, a end
  if type(a) == 'string' then return is_less(a, b) end
  return a < b
end

local function bounds(first, last)
  return first == '' and '-' or '[' .. first, last == '' and '+' or '(' .. last
end

-- Runs the transaction in ARGV from `at` on, at this position. Returns the reply, and a function
-- that makes the changes. An impossible step raises a table, which is the reply.
local function transact(at, position)
  local entries, changed, read, result_size = {}, {}, 0, 0

  local function take() at = at + 1; return ARGV[at - 1] end
  local function refuse(outcome, what, key, detail)
    error({outcome, 0, position, what, key, detail})
  end

  -- Appends gather in the tail of an entry, so that each does not copy the whole value.
  local function current(key, wants_value, keeps_tail)
    local entry = entries[key]
    if entry == nil or entry and wants_value and not entry.value then
      entry = load(key, wants_value)
      entries[key] = entry
      if entry and entry.value then read = read + #entry.value end
      if read > VALUES_MAX then refuse(OVER_LIMIT, 'values', key, text(read)) end
    end
    if entry and entry.tail and wants_value and not keeps_tail then
      entry.value, entry.tail = entry.value .. entry.tail, nil
    end
    return entry
  end

  local function change(key, entry)
    entries[key] = entry
    changed[key] = true
  end

  local function put(key, value, tail)
    local before = current(key)
    change(key, {value = value, tail = tail, version = before and before.version + 1 or 1,
                 created = before and before.created or position, modified = position})
    return entries[key].version
  end

  local function entry_of(key, wants_value)
    local entry = current(key, wants_value)
    if not entry then return false end
    result_size = result_size + (wants_value and #entry.value or 0)
    return {wants_value and entry.value or '', entry.version, entry.created, entry.modified}
  end

  local function add(key, amount)
    local before = current(key, true)
    local value = before and before.value or '0'
    local sign, digits = string.match(value, '^(%-?)(%d+)$')
    if not digits then refuse(INVALID, 'number', key, string.sub(value, 1, 64)) end
    -- A pattern that also skips the zeros would take quadratic time.
    digits = string.match(digits, '[1-9].*') or '0'
    if #digits <= 15 and #amount <= 15 then
      return text(tonumber(sign .. digits) + tonumber(amount) + 0)
    end
    -- Lua's numbers are not exact here, and Redis's are.
    local scratch = INDEX .. ':sum'
    redis.call('SET', scratch, digits == '0' and '0' or sign .. digits)
    local sum = redis.pcall('INCRBY', scratch, amount)
    local result = redis.call('GET', scratch)
    redis.call('DEL', scratch)
    if type(sum) == 'table' and sum.err then
      local is_number = string.find(sum.err, 'overflow', 1, true)
      refuse(INVALID, is_number and 'overflow' or 'number', key, string.sub(value, 1, 64))
    end
    return result
  end

  local function del_range(first, last)
    local low, high = bounds(first, last)
    local keys = {}
    for _, key in ipairs(redis.call('ZRANGEBYLEX', INDEX, low, high, 'LIMIT', 0, RANGE_MAX + 65)) do
      if not changed[key] then keys[#keys + 1] = key end
    end
    for key in pairs(changed) do
      local is_inside = not is_less(key, first) and (last == '' or is_less(key, last))
      if entries[key] and is_inside then insert_in_order(keys, key) end
    end
    local more = #keys > RANGE_MAX
    local removed = math.min(#keys, RANGE_MAX)
    for i = 1, removed do change(keys[i], false) end
    return removed, more
  end

  local function run(kind, key, value, amount, wants)
    if kind == '1' then return {1, 0, '', entry_of(key, wants)} end
    if kind == '2' then
      local before = wants and entry_of(key, true)
      return {2, put(key, value), '', before}
    end
    if kind == '3' then
      local before = wants and entry_of(key, true)
      local entry = current(key)
      change(key, false)  -- also if it has no data: it may be listed
      return {3, entry and entry.version or 0, '', before}
    end
    if kind == '4' then
      local sum = add(key, amount)
      return {4, put(key, sum), sum, false}
    end
    if kind == '5' then
      local before = current(key, true, true) or {value = ''}
      local tail = (before.tail or '') .. value
      local size = #before.value + #tail
      if size > VALUE_MAX then refuse(OVER_LIMIT, 'value', key, text(size)) end
      return {5, put(key, before.value, tail), text(size), false}
    end
    local removed, more = del_range(key, value)
    return {6, removed, more and '1' or '0', false}
  end

  local succeeded = true
  for _ = 1, tonumber(take()) do
    local key, relation, target, operand = take(), take(), take(), take()
    local entry = current(key, target == '5')
    if target == '5' then
      if entry then
        succeeded = holds(relation, entry.value, operand) and succeeded
      else
        succeeded = relation == '2' and succeeded
      end
    else
      local number = 0
      if entry then
        number = ({1, entry.version, entry.created, entry.modified})[tonumber(target)]
      end
      succeeded = holds(relation, number, tonumber(operand)) and succeeded
    end
  end
  local reply = {APPLIED, 0, position, succeeded and 1 or 0}
  for _, branch in ipairs({true, false}) do
    for _ = 1, tonumber(take()) do
      local kind, key, value, amount, wants = take(), take(), take(), take(), take() == '1'
      if branch == succeeded then
        reply[#reply + 1] = run(kind, key, value, amount, wants)
        result_size = result_size + 64
        if result_size > RESULT_MAX then refuse(OVER_LIMIT, 'results', '', '') end
      end
    end
  end

  -- What frees memory comes first: Redis refuses that never, and nothing after it.
  return reply, function()
    for key in pairs(changed) do
      if not entries[key] then
        redis.call('DEL', 'rkv/' .. key)
        redis.call('ZREM', INDEX, key)
      end
    end
    for key in pairs(changed) do
      if entries[key] then
        redis.call('SET', 'rkv/' .. key, data_of(entries[key]))
        if entries[key].created == position then redis.call('ZADD', INDEX, 0, key) end
      end
    end
  end
end
)lua";

constexpr const char* kWrite = R"lua(
-- A session can begin writes for this long. Their replies are kept for as long again.
local SESSION_SECONDS = 900
-- In a cluster it has all keys of a call in one slot.
local TAG = string.match(POSITION, '{.*}$') or ''
-- A sorted set: the time at which each session began, followed by the key of its replies.
local SESSIONS = 'rkv:sessions' .. TAG
local function sortable(seconds) return string.format('%012.0f', seconds) end
-- Epochs begin at positions that grow with time. So no two have a position in common, even if a
-- server that becomes the primary has never heard of the last epoch.
local POSITIONS_PER_SECOND = 2097152

local clock = redis.call('TIME')
local now, microseconds = tonumber(clock[1]), tonumber(clock[2])
local position = tonumber(redis.call('GET', POSITION) or 0)
local epoch, server = string.match(redis.call('GET', EPOCH) or '0 none', '^(%d+) (%w+)')
epoch = tonumber(epoch)

local function begin_epoch(here)
  local lost = redis.call('GET', LOST) or ''
  epoch = math.max(position, tonumber(ARGV[1]), now * POSITIONS_PER_SECOND + 2 * microseconds) + 1
  -- Of very many epochs the two oldest become one, all of whose positions count as lost.
  if #lost > 1024 then lost = string.gsub(lost, '^(%d+) %d+ %d+ (%d+)', '%1 %2') end
  -- The command that changes nothing has Redis take the others even if its memory is full.
  redis.call('DEL', INDEX .. ':sum')
  redis.call('SET', LOST, lost .. text(position) .. ' ' .. text(epoch) .. ' ')
  redis.call('SET', EPOCH, text(epoch) .. ' ' .. here)
  redis.call('SET', POSITION, text(epoch))
  position = epoch
end

local here = string.match(redis.call('INFO', 'replication'), 'master_replid:(%w+)')
if here ~= server then begin_epoch(here) end

-- Whether writes are gone that a client has seen.
local function is_lost(seen)
  if seen == 0 or seen >= epoch and seen <= position then return false end
  if seen > position then return true end
  for from, to in string.gmatch(redis.call('GET', LOST) or '', '(%d+) (%d+)') do
    if seen > tonumber(from) and seen < tonumber(to) then return true end
  end
  return false
end

-- The replies that a session has are those to its writes from `first` on.
local function remember(memory, first, before, count, reply, session)
  if before and first > before then
    if first - before <= 64 then
      for old = before, first - 1 do redis.call('HDEL', memory, old) end
    else
      for _, old in ipairs(redis.call('HKEYS', memory)) do
        if old ~= 'first' and tonumber(old) < first then redis.call('HDEL', memory, old) end
      end
    end
  end
  redis.call('HSET', memory, 'first', math.max(first, before or 0), count, cmsgpack.pack(reply))
  if not before then redis.call('ZADD', SESSIONS, 0, sortable(session) .. memory) end
end

-- Replies have no TTL, because a policy volatile-* would evict them early. Each call removes some
-- sessions whose time is over.
local function forget_old_sessions()
  local oldest_kept = '(' .. sortable(now - 2 * SESSION_SECONDS)
  for _, old in ipairs(redis.call('ZRANGEBYLEX', SESSIONS, '-', oldest_kept, 'LIMIT', 0, 256)) do
    redis.call('DEL', string.sub(old, #sortable(0) + 1))
    redis.call('ZREM', SESSIONS, old)
  end
end

local function put(key, value, at)
  local before = load(key)
  local entry = {value = value, version = before and before.version + 1 or 1,
                 created = before and before.created or at, modified = at}
  redis.call('SET', 'rkv/' .. key, data_of(entry))
  if not before then redis.call('ZADD', INDEX, 0, key) end
  return {APPLIED, entry.version, at}
end

local function del(key, at)
  local before = load(key)
  redis.call('DEL', 'rkv/' .. key)
  redis.call('ZREM', INDEX, key)
  if not before then return {NOT_FOUND, 0, at} end
  return {APPLIED, before.version, at}
end

local function execute(at)
  local seen, client, session, count, first, kind = unpack(ARGV, at, at + 5)
  local memory, before
  if client ~= '' then
    memory = 'rkv:client:' .. client .. ':' .. session .. TAG
    session, first = tonumber(session), tonumber(first)
    local known = redis.call('HMGET', memory, 'first', count)
    if known[2] then return cmsgpack.unpack(known[2]) end
    before = known[1] and tonumber(known[1])
    if before and tonumber(count) < before or session + SESSION_SECONDS < now then
      return {EXPIRED, 0, position}
    end
    if session > now + SESSION_SECONDS then return {INVALID, 0, position, 'session', '', ''} end
  end
  if is_lost(tonumber(seen)) then return {LOST_SEEN, 0, position} end
  local next = position + 1
  local reply
  if kind == 'put' then
    reply = put(ARGV[at + 6], ARGV[at + 7], next)
  elseif kind == 'del' then
    reply = del(ARGV[at + 6], next)
  else
    local apply
    reply, apply = transact(at + 6, next)
    apply()
  end
  position = next
  if memory then remember(memory, first, before, count, reply, session) end
  return reply
end

local replies, at = {}, 2
while at <= #ARGV do
  local done, reply = pcall(execute, at + 1)
  if not done then
    if type(reply) ~= 'table' then
      reply = {0, 0, 0, reply}
    elseif reply.err then
      reply = {0, 0, 0, reply.err}
    end
  end
  replies[#replies + 1] = reply
  at = at + 1 + tonumber(ARGV[at])
end
-- Always written, so that WAIT waits for the writes that these may repeat.
if #replies > 0 then redis.pcall('SET', POSITION, text(position)) end
-- This comes last, because after a DEL a full Redis would take the puts.
pcall(forget_old_sessions)
return replies
)lua";

constexpr const char* kRead = R"lua(
local position = tonumber(redis.call('GET', POSITION) or 0)
local done, reply = pcall(transact, 1, position)
if not done and (type(reply) ~= 'table' or reply.err) then
  reply = {0, 0, 0, type(reply) == 'table' and reply.err or reply}
end
return {position, redis.call('GET', EPOCH) or '', redis.call('GET', LOST) or '', reply}
)lua";

constexpr const char* kPage = R"lua(
local first, last, reverse, what = ARGV[1], ARGV[2], ARGV[3] == '1', ARGV[4]
local entries_max, size_max = tonumber(ARGV[5]), tonumber(ARGV[6])
local low, high = bounds(first, last)
local entries, count, size, more = {}, 0, 0, 0
if what == '2' and entries_max == 10000 then
  count = redis.call('ZLEXCOUNT', INDEX, low, high)
else
  local keys
  if reverse then
    keys = redis.call('ZREVRANGEBYLEX', INDEX, high, low, 'LIMIT', 0, entries_max + 1)
  else
    keys = redis.call('ZRANGEBYLEX', INDEX, low, high, 'LIMIT', 0, entries_max + 1)
  end
  for _, key in ipairs(keys) do
    local data = ''
    if what == '0' then data = redis.call('GET', 'rkv/' .. key) or '' end
    if what == '1' then data = redis.call('GETRANGE', 'rkv/' .. key, 0, HEADER_MAX) end
    size = size + (what == '2' and 0 or #key) + (what == '0' and #data or 0)
    if count == entries_max or count > 0 and size > size_max then
      more = 1
      break
    end
    count = count + 1
    if what ~= '2' or count == entries_max then
      entries[#entries + 1] = key
      entries[#entries + 1] = data
    end
  end
end
return {tonumber(redis.call('GET', POSITION) or 0), redis.call('GET', EPOCH) or '',
        redis.call('GET', LOST) or '', count, more, entries}
)lua";

}  // namespace

std::string_view text_of(Script script) {
  static const std::array<std::string, kScripts> kTexts = {fmt::format("{}{}", kCommon, kWrite),
                                                           fmt::format("{}{}", kCommon, kRead),
                                                           fmt::format("{}{}", kCommon, kPage)};
  return kTexts[static_cast<std::size_t>(script)];
}

}  // namespace rkv::redis
