#pragma once

#include <cstddef>
#include <string_view>

namespace rkv::redis {

// The Lua scripts that Redis runs for rkvd, and the keys that they use; docs/replication.txt
// describes the data. Each script is one moment: Redis runs nothing else meanwhile, and passes its
// changes on to its replicas as one.

// "3 7000 7042 value": version, position of the creation, position of the last write, value.
inline constexpr std::string_view kDataPrefix = "rkv/";
// The position of the last write.
inline constexpr std::string_view kPositionKey = "rkv:position";
// "7000 6bca...": the first position of the present epoch, and the replication id of the primary
// that began it. A primary with another id begins another epoch before its first write.
inline constexpr std::string_view kEpochKey = "rkv:epoch";
// "6500 7000 ...": for each epoch the last position that was there when it began, and its first
// one. Positions between the two were lost, or never used.
inline constexpr std::string_view kLostKey = "rkv:lost";
// The keys, as a sorted set whose members all have score 0.
inline constexpr std::string_view kIndexKey = "rkv:keys";
// The id of the store, which is that of the cluster.
inline constexpr std::string_view kStoreKey = "rkv:store";

enum class Script {
  // Executes writes, each for itself: if one is impossible, the others are done all the same.
  //   ARGV     the highest position that the caller knows; then for each write the number of its
  //            arguments, and these (codec.h makes them)
  //   returns  a list with the reply to each write
  kWrite,
  // Executes a transaction that only reads. Runs at replicas too.
  //   ARGV     the transaction
  //   returns  the values of kPositionKey, kEpochKey and kLostKey, and the reply
  kRead,
  // Reads a page of a range. Runs at replicas too.
  //   ARGV     first key, end ("": to the last key), "1": from the end, kv::RangeWhat, the most
  //            entries, the most bytes
  //   returns  the same three values, the number of keys, 1 if there are more, and a list of keys,
  //            each followed by its data
  kPage,
};
inline constexpr std::size_t kScripts = 3;

// Returns the names of the commands that writes need and the user may not run, as one text.
//   ARGV     further commands to check, each with its arguments in one text
inline constexpr std::string_view kDeniedCommandsScript = R"lua(
local denied = {}
for _, line in ipairs({'TIME', 'INFO', 'GET K', 'GETRANGE K 0 0', 'SET K 0', 'DEL K', 'INCRBY K 0',
                       'ZADD K 0 0', 'ZREM K 0', 'ZRANGEBYLEX K 0 0', 'HMGET K 0', 'HSET K 0 0',
                       'HDEL K 0', 'HKEYS K', unpack(ARGV)}) do
  local words = {}
  for word in string.gmatch(line, '%S+') do
    words[#words + 1] = word == 'K' and 'rkv:keys' or word
  end
  if not redis.acl_check_cmd(unpack(words)) then denied[#denied + 1] = words[1] end
end
return table.concat(denied, ', ')
)lua";

// The text of a script. Its KEYS are kPositionKey, kEpochKey, kLostKey and kIndexKey.
std::string_view text_of(Script script);

}  // namespace rkv::redis
