#include "etcd_connection.h"

#include <algorithm>
#include <array>
#include <utility>

#include "bench/fail.h"
#include "bench/workload.h"

namespace rkv::bench {
namespace {

// RFC 9113: HTTP/2.
constexpr std::string_view kPreface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
constexpr std::size_t kFrameHeadSize = 9;
constexpr std::size_t kPingSize = 8;
constexpr std::uint8_t kData = 0, kHeaders = 1, kReset = 3, kSettings = 4, kPing = 6, kGoAway = 7,
                       kWindowUpdate = 8;
constexpr std::uint8_t kEndStream = 1, kAcknowledges = 1, kEndHeaders = 4;
constexpr std::uint32_t kStreamMask = 0x7fffffff;
constexpr std::uint32_t kStreamMax = 0x7ffffff0;
constexpr std::int64_t kFirstWindow = 65'535;
constexpr std::uint16_t kSettingPush = 2, kSettingStreamWindow = 4;
// What we take without telling the server that there is room again, as gRPC's libraries are set up
// for throughput.
constexpr std::uint32_t kStreamWindow = 1 << 24;
constexpr std::uint32_t kConnectionWindow = 1 << 30;
constexpr std::size_t kWindowGivenBackAt = 1 << 20;

// RFC 7541: HPACK. Entries of the static table, whole or the name alone.
constexpr char kPost = '\x83', kHttp = '\x86';
constexpr char kAuthorityName = 1, kPathName = 4, kContentTypeName = 31, kLiteralName = 0;
constexpr char kIndexed = '\x80', kLiteralToIndex = '\x40';
constexpr std::size_t kFirstDynamicIndex = 62;

struct Header {
  char static_name;
  std::string_view name;  // where the static table has none
  std::string_view value;
};
// The paths first, in the order of Method.
constexpr std::array kKnownHeaders = {
    Header{kPathName, "", "/etcdserverpb.KV/Put"},
    Header{kPathName, "", "/etcdserverpb.KV/Range"},
    Header{kPathName, "", "/etcdserverpb.KV/Txn"},
    Header{kPathName, "", "/etcdserverpb.Maintenance/Status"},
    Header{kPathName, "", "/etcdserverpb.Watch/Watch"},
    Header{kAuthorityName, "", "127.0.0.1"},
    Header{kContentTypeName, "", "application/grpc"},
    Header{kLiteralName, "te", "trailers"},
};
constexpr std::size_t kFirstCommonHeader = 5;

// A message of gRPC: whether it is compressed (never), its size, its bytes.
constexpr std::size_t kMessageHeadSize = 5;

constexpr std::size_t kFrameSizeMax = 16 * 1024;  // of the payload, unless a side wants more

// The memory of the longest response so far. The page faults of new memory would cost the generator
// more than a long list costs the servers.
thread_local std::string spare_response;

void append_word(std::string& out, std::uint32_t word) {
  char bytes[4];
  write_word(bytes, word);
  out.append(bytes, sizeof bytes);
}

void append_frame(std::string& out, std::uint8_t type, std::uint8_t flags, std::uint32_t stream,
                  std::string_view payload) {
  append_word(out, static_cast<std::uint32_t>(payload.size()) << 8 | type);
  out.push_back(static_cast<char>(flags));
  append_word(out, stream);
  out += payload;
}

void append_setting(std::string& out, std::uint16_t setting, std::uint32_t value) {
  out.push_back(static_cast<char>(setting >> 8));
  out.push_back(static_cast<char>(setting));
  append_word(out, value);
}

void append_message(std::string& out, std::string_view message) {
  out.push_back('\0');
  append_word(out, static_cast<std::uint32_t>(message.size()));
  out += message;
}

// Stream 0 is the connection.
void append_window_update(std::string& out, std::uint32_t stream, std::size_t size) {
  std::string payload;
  append_word(payload, static_cast<std::uint32_t>(size));
  append_frame(out, kWindowUpdate, 0, stream, payload);
}

}  // namespace

struct EtcdConnection::Frame {
  std::uint8_t type = 0;
  std::uint8_t flags = 0;
  std::uint32_t stream = 0;
  std::string_view payload;
};

EtcdConnection::EtcdConnection(Flusher& flusher, int descriptor, Sink& sink)
    : SocketConnection(flusher, descriptor), sink_(sink), send_window_(kFirstWindow) {
  std::string settings;
  append_setting(settings, kSettingPush, 0);
  append_setting(settings, kSettingStreamWindow, kStreamWindow);
  output() += kPreface;
  append_frame(output(), kSettings, 0, 0, settings);
  append_window_update(output(), 0, kConnectionWindow);
}

// ---- calls --------------------------------------------------------------------------------------

void EtcdConnection::call(std::size_t slot, Method method, std::string_view message) {
  Call call{slot, method, false, {}};
  append_message(call.body, message);
  begin(std::move(call));
}

void EtcdConnection::open_stream(std::size_t slot, Method method,
                                 const std::vector<std::string>& messages) {
  Call call{slot, method, true, {}};
  for (const std::string& message : messages) append_message(call.body, message);
  begin(std::move(call));
}

void EtcdConnection::begin(Call call) {
  if (call.body.size() > kMessageSizeMax) fail("a message for etcd is too long");
  waiting_.push_back(std::move(call));
  send_waiting();
}

void EtcdConnection::send_waiting() {
  while (!waiting_.empty()) {
    const auto size = static_cast<std::int64_t>(waiting_.front().body.size());
    if (send_window_ < size) return;
    send_window_ -= size;
    send(waiting_.front());
    waiting_.pop_front();
  }
}

void EtcdConnection::send(const Call& call) {
  if (next_stream_ > kStreamMax) fail("a connection to etcd has no streams left");
  const std::uint32_t stream = next_stream_;
  next_stream_ += 2;
  streams_[stream] = {call.slot, call.stays_open, 0, {}};
  std::string payload = {kPost, kHttp};
  append_header(payload, static_cast<std::size_t>(call.method));
  for (std::size_t i = kFirstCommonHeader; i < kKnownHeaders.size(); ++i) append_header(payload, i);
  append_frame(output(), kHeaders, kEndHeaders, stream, payload);
  for (std::string_view rest = call.body; !rest.empty();) {
    const std::string_view part = rest.substr(0, kFrameSizeMax);
    rest.remove_prefix(part.size());
    append_frame(output(), kData, rest.empty() && !call.stays_open ? kEndStream : 0, stream, part);
  }
}

// The newest entry of the server's table has the lowest index.
void EtcdConnection::append_header(std::string& block, std::size_t header) {
  const auto known = std::find(indexed_.begin(), indexed_.end(), header);
  if (known != indexed_.end()) {
    const auto newer = static_cast<std::size_t>(indexed_.end() - known) - 1;
    block.push_back(static_cast<char>(kIndexed | static_cast<char>(kFirstDynamicIndex + newer)));
    return;
  }
  const auto& [static_name, name, value] = kKnownHeaders[header];
  block.push_back(static_cast<char>(kLiteralToIndex | static_name));
  if (static_name == kLiteralName) {
    block.push_back(static_cast<char>(name.size()));
    block += name;
  }
  block.push_back(static_cast<char>(value.size()));
  block += value;
  indexed_.push_back(header);
}

// ---- responses ----------------------------------------------------------------------------------

std::size_t EtcdConnection::take(std::string_view input) {
  std::size_t taken = 0;
  while (input.size() - taken >= kFrameHeadSize) {
    const char* const head = input.data() + taken;
    const std::uint32_t size_and_type = read_word(head);
    const std::size_t size = size_and_type >> 8;
    if (size > kFrameSizeMax) fail("a frame of etcd is too long");
    if (input.size() - taken - kFrameHeadSize < size) break;
    take_frame({static_cast<std::uint8_t>(size_and_type), static_cast<std::uint8_t>(head[4]),
                read_word(head + 5) & kStreamMask, std::string_view(head + kFrameHeadSize, size)});
    taken += kFrameHeadSize + size;
  }
  if (received_ >= kWindowGivenBackAt) {
    append_window_update(output(), 0, received_);
    received_ = 0;
  }
  return taken;
}

void EtcdConnection::take_frame(const Frame& frame) {
  switch (frame.type) {
    case kData:
      take_data(frame);
      break;
    case kHeaders:
      if ((frame.flags & kEndStream) != 0) end_stream(frame.stream, false);
      break;
    case kReset:
      end_stream(frame.stream, true);
      break;
    case kSettings:
      if ((frame.flags & kAcknowledges) != 0) break;
      append_frame(output(), kSettings, kAcknowledges, 0, {});
      is_greeted_ = true;
      break;
    case kPing:
      if ((frame.flags & kAcknowledges) != 0 || frame.payload.size() != kPingSize) break;
      append_frame(output(), kPing, kAcknowledges, 0, frame.payload);
      break;
    case kGoAway:
      fail("etcd ends a connection");
    case kWindowUpdate:
      if (frame.stream != 0) break;  // a stream sends less than its first window
      send_window_ += read_word(frame.payload.data()) & kStreamMask;
      send_waiting();
      break;
    default:
      break;
  }
}

void EtcdConnection::take_data(const Frame& frame) {
  received_ += frame.payload.size();
  const auto found = streams_.find(frame.stream);
  if (found == streams_.end()) fail("a response of etcd to no call");
  Stream& stream = found->second;
  if (stream.response.empty() && !stream.stays_open) stream.response.swap(spare_response);
  stream.response += frame.payload;
  if (stream.response.size() >= kMessageHeadSize) {
    stream.response.reserve(kMessageHeadSize + read_word(stream.response.data() + 1));
  }
  stream.received += frame.payload.size();
  if (stream.received >= kWindowGivenBackAt) {
    append_window_update(output(), frame.stream, std::exchange(stream.received, 0));
  }
  if (stream.stays_open) take_responses(stream);
  if ((frame.flags & kEndStream) != 0) end_stream(frame.stream, false);
}

void EtcdConnection::take_responses(Stream& stream) {
  std::string_view rest = stream.response;
  while (rest.size() >= kMessageHeadSize) {
    const std::size_t size = read_word(rest.data() + 1);
    if (rest.size() - kMessageHeadSize < size) break;
    sink_.response_came(rest.substr(kMessageHeadSize, size));
    rest.remove_prefix(kMessageHeadSize + size);
  }
  stream.response.erase(0, stream.response.size() - rest.size());
}

void EtcdConnection::end_stream(std::uint32_t stream, bool is_reset) {
  const auto ended = streams_.extract(stream);
  if (ended.empty()) fail("a response of etcd to no call");
  const std::size_t slot = ended.mapped().slot;
  std::string& response = ended.mapped().response;
  if (is_reset || response.size() < kMessageHeadSize) {
    sink_.call_ended(slot, std::nullopt);
  } else {
    sink_.call_ended(slot, std::string_view(response).substr(kMessageHeadSize));
  }
  response.clear();
  if (response.capacity() > spare_response.capacity()) response.swap(spare_response);
}

// ---- protobuf -----------------------------------------------------------------------------------

namespace {

constexpr unsigned kWireNumber = 0, kWireBytes = 2;
constexpr unsigned kWireTypeBits = 3;
constexpr unsigned kNumberBits = 7;

void append_number(std::string& out, std::uint64_t number) {
  for (; number >= 1 << kNumberBits; number >>= kNumberBits) {
    out.push_back(static_cast<char>(number | 1 << kNumberBits));
  }
  out.push_back(static_cast<char>(number));
}

std::uint64_t take_number(std::string_view& in) {
  std::uint64_t number = 0;
  for (unsigned shift = 0; !in.empty() && shift < 64; shift += kNumberBits) {
    const auto byte = static_cast<std::uint8_t>(in.front());
    in.remove_prefix(1);
    number |= std::uint64_t{byte & 0x7fU} << shift;
    if (byte < 1 << kNumberBits) return number;
  }
  fail("a message of etcd is cut off");
}

struct Field {
  std::uint64_t number = 0;
  std::string_view bytes;
};

// Takes the fields up to the first one of this number; nothing if there is none. Other wire types
// do not come before what is looked for here.
std::optional<Field> take_field(std::string_view& message, unsigned wanted) {
  while (!message.empty()) {
    const std::uint64_t tag = take_number(message);
    Field field{take_number(message), {}};
    const std::uint64_t wire_type = tag & ((1U << kWireTypeBits) - 1);
    if (wire_type == kWireBytes) {
      if (field.number > message.size()) fail("a message of etcd is cut off");
      field.bytes = message.substr(0, field.number);
      message.remove_prefix(field.number);
    } else if (wire_type != kWireNumber) {
      fail("a message of etcd has a field of an unknown kind");
    }
    if (tag >> kWireTypeBits == wanted) return field;
  }
  return std::nullopt;
}

}  // namespace

void append_protobuf(std::string& message, unsigned field, std::string_view bytes) {
  append_number(message, field << kWireTypeBits | kWireBytes);
  append_number(message, bytes.size());
  message += bytes;
}

void append_protobuf(std::string& message, unsigned field, std::uint64_t number) {
  append_number(message, field << kWireTypeBits | kWireNumber);
  append_number(message, number);
}

std::optional<std::string_view> protobuf_bytes(std::string_view message, unsigned field) {
  const std::optional<Field> found = take_field(message, field);
  if (!found) return std::nullopt;
  return found->bytes;
}

std::string_view protobuf_part(std::string_view message, unsigned field) {
  return protobuf_bytes(message, field).value_or(std::string_view());
}

std::vector<std::string_view> protobuf_all(std::string_view message, unsigned field) {
  std::vector<std::string_view> all;
  while (const std::optional<Field> found = take_field(message, field)) all.push_back(found->bytes);
  return all;
}

std::uint64_t protobuf_number(std::string_view message, unsigned field) {
  const std::optional<Field> found = take_field(message, field);
  return found ? found->number : 0;
}

}  // namespace rkv::bench
