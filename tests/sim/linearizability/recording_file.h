#pragma once

#include <string>
#include <string_view>

#include "base/status.h"
#include "operation.h"

namespace rkv::linearizability {

// Recordings as text. `rkv --history FILE` and the tests append each call to a file, as a JSON
// object (RFC 8259, UTF-8) on a line of its own, in any order. Empty lines, lines that begin with #
// and unknown fields are skipped. Each example here is one line in the file:
//
//   {"process":3,"invoked_us":10,"returned_us":25,"operation":"put","arguments":{"key":"k",
//    "value":"v"},"outcome":"ok","result":{"version":1},"replica":1,"slot":7}
//   {"process":1,"invoked_us":30,"returned_us":41,"operation":"transact","arguments":{"compare":[
//    {"key":"k","target":"version","relation":"equal","number":1}],"then":[{"operation":"incr",
//    "key":"n","amount":5}]},"outcome":"ok","result":{"succeeded":true,"steps":[{"number":5}]}}
//
//   process      a number for the caller, which may have several calls under way
//   invoked_us   when the request left, in microseconds, on one clock for all lines
//   returned_us  when the answer came, at or after invoked_us; missing if none came
//   consistency  of a read: linearizable (also if missing), sequential, eventual
//   outcome      ok; not_found: get or del found no key; refused: surely nothing happened;
//                unknown: it may have happened, or may yet (returned_us is ignored)
//   replica      which one answered; not checked
//   slot         of a write its own; of a read the last write in the state that it read. Only where
//                writes have a total order (paxos)
//
//   operation    arguments            result, with outcome ok
//   put          key, value           version: the new one
//   get          key                  value; version, created, modified
//   del          key                  version: the one removed
//   transact     compare, then, else  succeeded (true: `then` was done, false: `else`), steps
//   list         from, to, reverse,   keys: objects of key, value, version, created, modified; or
//                goes_on, behind      count: how many; more: the range goes on (perhaps no keys)
//
// `version`, `created` and `modified` may always be missing, and in `keys` and `steps` every field
// but `key` and `found`. A version counts the changes of a key since it was created, from 1.
// `created` and `modified` are the slots of the first and the last write of a key. Numbers are
// integers from 0 to 2^64-1, `amount` and `number` from -2^63 to 2^63-1. A field NAME whose bytes
// are not UTF-8, or have control characters other than tab and newline, is NAME_base64 instead
// (RFC 4648, section 4, with padding).
//
// What has a condition, increments or appends is a transact, also of one key. So is a put or del
// that returns the previous value: it has a get step first. If a compare does not hold, the outcome
// is ok all the same. A transaction that cannot be done, such as an incr of a text, is refused.
//
//   compare      all must hold. key; target: exists, version, created, modified, value; relation:
//                equal, not_equal, less, greater; number: the operand (exists is 1 or 0; a missing
//                key has 0 for the others); or value: bytewise, a missing key is only not_equal
//   then, else   steps, in order, at one moment. operation: get, put, del, incr, append, del_range;
//                key; value (put, append); amount (incr); from, to (del_range: the first key, and
//                the first one behind the range; missing: no bound)
//   steps        a result for each step: found (get, del), value, version, created, modified,
//                number (incr: the new one), removed (del_range), more (del_range: keys are left,
//                as one step removes 10,000 at most)
//
// A list is one page of a range at one slot; from and to are those of del_range, and reverse begins
// at the last key. With goes_on it continues an earlier page at the slot of that page, however old
// that is; behind is the last key of the pages before, if it is known.

// The line of an operation, without a newline. `replica` is the replica that answered, for people;
// empty: none.
std::string to_line(const Operation& operation, std::string_view replica = {});

// The operations of a text. Fails at the first wrong line, with `name` and the line's number.
Result<Recording> parse_recording(std::string_view text, std::string_view name);

}  // namespace rkv::linearizability
