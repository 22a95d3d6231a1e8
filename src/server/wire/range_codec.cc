#include "server/wire/range_codec.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/crc32c.h"
#include "base/limits.h"
#include "base/xdr.h"
#include "rpc/xdr_stream.h"
#include "server/wire/wire.h"

namespace rkv::wire {
namespace {

using kv::RangeWhat;
using kv::Scan;

// The enum goes over the wire by its numbers.
static_assert(static_cast<int>(RangeWhat::kEntries) == KV_RANGE_ENTRIES);
static_assert(static_cast<int>(RangeWhat::kKeys) == KV_RANGE_KEYS);
static_assert(static_cast<int>(RangeWhat::kCount) == KV_RANGE_COUNT);

// Cases of kv_range_extension.
constexpr u_int kRangeAtRevision = 2;
constexpr u_int kRangeCountAll = 3;
constexpr u_int kRangeKept = 4;
// Cases of kv_range_ok_extension.
constexpr u_int kPageWithMore = 1;
constexpr u_int kPageCounted = 2;

constexpr std::uint32_t kTokenVersion = 2;
// Two checksums, the version, the replica, two numbers, the listing, a key with its length and
// padding.
constexpr std::size_t kTokenOverheadMax = 2 * 4 + 4 + 4 + 2 * 8 + 4 + 4 + 3;
static_assert(kTokenOverheadMax + kPlainBounds.key_size <= kPlainBounds.token_size);
static_assert(kTokenOverheadMax + kLargeBounds.key_size <= kLargeBounds.token_size);
// The bytes of an entry on the wire besides key and value: two lengths, their padding, four
// numbers.
constexpr std::size_t kEntryOverheadMax = 2 * (4 + 3) + 4 * 8;
// The bytes of a page besides its entries, and the key in its token.
constexpr std::size_t kPageOverheadMax = 64 + kTokenOverheadMax;

struct Token {
  std::uint32_t arguments = 0;  // see checksum_of()
  ReplicaId replica;            // 0 without a total order, as the next three
  Incarnation incarnation = 0;
  Position position = 0;
  std::uint32_t listing = 0;
  std::string last;
  static void fields(auto& io, auto& it) {
    io(it.arguments, it.replica, it.incarnation, it.position, it.listing,
       xdr::bytes(it.last, kLargeBounds.key_size));
  }
};

// Covers the cluster and the selected keys, but not the limits of a page.
std::uint32_t checksum_of(std::string_view first, std::string_view end, bool reverse,
                          RangeWhat what, const Cluster& cluster) {
  return crc32c(0, xdr::encode(cluster.id, xdr::bytes(first, kLargeBounds.key_size),
                               xdr::bytes(end, kLargeBounds.key_size), reverse,
                               static_cast<std::uint32_t>(what)));
}

std::string encode(const Token& token) {
  const std::string body = xdr::encode(kTokenVersion, token);
  return xdr::encode(crc32c(0, body)) + body;
}

Result<Token> decode(std::string_view bytes) {
  const Status no_token =
      Status::invalid("no replica has made this token: a listing begins with an empty one");
  xdr::Reader reader(bytes);
  std::uint32_t checksum = 0;
  reader(checksum);
  if (!reader.ok() || crc32c(0, bytes.substr(reader.position())) != checksum) return no_token;
  std::uint32_t version = 0;
  reader(version);
  if (version != kTokenVersion) {
    return Status::invalid(
        "the token is of another version of rkv than this replica runs: list again from the "
        "beginning");
  }
  Token token;
  reader(token);
  if (!reader.finish().ok()) return no_token;
  return token;
}

// Whether this replica may still keep the state of a token, as far as the token shows.
Status check_place(const Token& token, const Cluster& cluster, bool has_total_order) {
  if (!has_total_order) {
    const bool is_of_any = token.replica.value == 0 && token.incarnation == 0 &&
                           token.position == 0 && token.listing == 0;
    if (is_of_any) return {};
    return Status::invalid("the token is of a listing at one revision, which needs paxos");
  }
  if (token.position == 0) {
    return Status::invalid(
        "the token is of a page with one_page: no state was kept for another page");
  }
  if (token.replica != cluster.self) {
    return {StatusCode::kRevisionGone,
            "the listing was begun at replica " + std::to_string(token.replica.value) +
                ", and only that one keeps its state: ask it for the next page, or list again from "
                "the beginning"};
  }
  if (token.incarnation != cluster.incarnation) {
    return {StatusCode::kRevisionGone,
            "this replica has been restarted since the listing was begun, and has not kept its "
            "state: list again from the beginning"};
  }
  return {};
}

bool is_within(std::string_view key, const Scan& scan) {
  return !key.empty() && key >= scan.first && (scan.end.empty() || key < scan.end);
}

// A limit from the arguments: 0 means the highest one, and higher ones are lowered to it.
std::size_t limit_of(u_int wanted, std::size_t max) {
  return wanted == 0 ? max : std::min<std::size_t>(wanted, max);
}

Status read_extension(const kv_range_extension& extension, Scan& scan) {
  const auto& arms = extension.kv_range_extension_u;
  if (extension.revision == kRangeCountAll) {
    scan.as_of = arms.count_at;
    scan.counts_all = true;
  } else if (extension.revision == kRangeAtRevision || extension.revision == kRangeKept) {
    scan.as_of = extension.revision == kRangeKept ? arms.kept.at : arms.at;
    scan.counts_all = extension.revision == kRangeKept && arms.kept.counts_all != FALSE;
    if (scan.as_of == 0) return Status::invalid("there is no revision 0");
  }
  if (scan.counts_all && (scan.what != RangeWhat::kCount || scan.reverse)) {
    return Status::invalid("the count of a whole range needs KV_RANGE_COUNT without reverse");
  }
  return {};
}

}  // namespace

Result<Listing> listing_from_wire(const kv_range_args& args, const Cluster& cluster,
                                  bool has_total_order, bool in_order) {
  const int what = number_of(args.what);
  if (what < KV_RANGE_ENTRIES || what > KV_RANGE_COUNT) {
    return Status::invalid("a listing of the unknown kind " + std::to_string(what));
  }
  Scan scan;
  scan.first = view_of(args.first);
  scan.end = view_of(args.end);
  scan.reverse = args.reverse != FALSE;
  scan.what = static_cast<RangeWhat>(what);
  scan.entries_max = limit_of(args.limit, kEntriesMax);
  scan.size_max = limit_of(args.size_max, kPageSizeMax);
  const std::uint32_t arguments =
      checksum_of(scan.first, scan.end, scan.reverse, scan.what, cluster);
  if (Status status = read_extension(args.extension, scan); !status.ok()) return status;
  const auto listing_of = [&](Scan of_page) {
    return Listing{std::move(of_page), arguments, args.one_page != FALSE,
                   args.extension.revision != 0, args.extension.revision == kRangeKept};
  };
  if (args.token.kv_token_len == 0) return listing_of(std::move(scan));

  Result<Token> decoded = decode(view_of(args.token));
  if (!decoded.ok()) return decoded.status();
  Token& token = decoded.value();
  if (!in_order && token.last.empty()) scan.shard = std::exchange(token.listing, 0);
  if (token.arguments != arguments || (scan.shard == 0 && !is_within(token.last, scan))) {
    return Status::invalid(
        "the token is of another listing: first, end, reverse or what differ from those of its "
        "first page, or the cluster was restored");
  }
  const Status status = check_place(token, cluster, has_total_order && scan.as_of == 0);
  if (!status.ok()) return status;
  if (!in_order) {
    scan.behind = std::move(token.last);
    return listing_of(std::move(scan));
  }
  kv::ScanPage behind;
  behind.last = std::move(token.last);
  behind.position = token.position;
  Listing rest = listing_of(kv::rest_of(scan, behind));
  rest.scan.at = token.position;
  rest.scan.listing = token.listing;
  return rest;
}

std::string token_behind(const Listing& listing, const kv::ScanPage& page, const Cluster& cluster,
                         bool has_total_order) {
  if (!page.more) return {};
  RKV_CHECK(page.last.empty() == (page.next_shard != 0),
            "a page with more after it ends either at a key or before a shard");
  Token token;
  token.arguments = listing.arguments;
  token.listing = page.next_shard;
  if (has_total_order && listing.scan.as_of == 0) {
    token.replica = cluster.self;
    token.incarnation = cluster.incarnation;
    token.position = listing.one_page ? 0 : page.position;
    token.listing = page.listing;
  }
  token.last = page.last;
  return encode(token);
}

void OutgoingPage::fields(auto& io, auto& it) {
  const kv::ScanPage& page = *it.page_;
  io(it.status_, xdr::list(page.entries, kEntriesMax), page.count, page.position,
     xdr::bytes(it.token_, kLargeBounds.token_size));
  if (it.counts_all_) return io(kPageCounted, page.present, page.bytes);
  if (page.present == 0 && it.leases_.empty()) return io(xdr::Extension());
  io(kPageWithMore, std::max(page.present, page.position), xdr::list(it.leases_, kEntriesMax));
}

OutgoingPage::OutgoingPage(const kv::ScanPage& page, std::string_view token, const Listing& listing)
    : page_(&page), token_(token), counts_all_(listing.scan.counts_all) {
  const auto has_lease = [](const kv::ScannedEntry& each) { return each.lease != 0; };
  if (listing.wants_leases && std::ranges::any_of(page.entries, has_lease)) {
    for (const kv::ScannedEntry& each : page.entries) leases_.push_back(each.lease);
  }
  size_ = xdr::size_of(*this);
}

bool_t OutgoingPage::xdr(XDR* stream, OutgoingPage* page) {
  return rpc::encode_fields(stream, page->size_, *page);
}

std::size_t size_on_wire(const kv::ScanPage& page) {
  std::size_t size = kPageOverheadMax + page.last.size();
  for (const kv::ScannedEntry& each : page.entries) {
    size += each.key.size() + each.value.size() + kEntryOverheadMax;
  }
  return size;
}

}  // namespace rkv::wire
