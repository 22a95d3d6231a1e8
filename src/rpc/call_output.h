#pragma once

#include <absl/functional/function_ref.h>

#include <cstddef>
#include <cstdint>
#include <deque>

#include "os/net/byte_stream.h"
#include "rpc/record.h"
#include "rpc/xdr_stream.h"

namespace rkv::rpc {

// The encoded calls that a channel has yet to write. Knows for each call whether any byte of it was
// written, and can take a call back if none was. Positions count bytes from the channel's
// beginning, over all of its connections.
class CallOutput {
 public:
  // The place of a record: [begin, end).
  struct Extent {
    std::uint64_t begin = 0;
    std::uint64_t end = 0;
    std::size_t size() const { return static_cast<std::size_t>(end - begin); }
  };

  // Appends one record as append_record() does; false if it cannot be encoded within `size_max`.
  bool append(std::size_t size_max, absl::FunctionRef<bool(XDR*)> encode, Extent* extent);
  // Takes back the record that was appended last. No byte of it may have been written.
  void retract(const Extent& extent);
  // Makes sure that a record is never written. No byte of it may have been written yet.
  void cancel(const Extent& extent);

  // Writes until all is written or the stream takes no more. Returns the result of the last write.
  net::IoResult write(net::ByteStream& stream);
  // For a lost connection: drops the rest of a partly written record, so that the next connection
  // starts with a whole record.
  void drop_begun();

  // True if any byte of the record was written.
  bool begun(const Extent& extent) const { return extent.begin < written_; }
  // The position up to which everything was written or dropped.
  std::uint64_t written() const { return written_; }
  // Bytes not yet written. Includes cancelled records that still take room.
  std::size_t size() const { return buffer_.content().size(); }

 private:
  struct Record {
    std::uint64_t end = 0;
    bool cancelled = false;
  };

  void advance(std::size_t size);
  void drop_cancelled_front();
  std::size_t writable_size() const;

  OutputBuffer buffer_;
  std::uint64_t written_ = 0;       // the position of the front of buffer_
  std::uint64_t record_begin_ = 0;  // of the first of records_
  std::deque<Record> records_;      // records not yet written completely, in order
  std::size_t cancelled_ = 0;       // of records_
  std::size_t size_hint_ = 0;
};

}  // namespace rkv::rpc
