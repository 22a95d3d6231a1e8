#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "base/limits.h"
#include "base/time.h"
#include "base/xdr.h"

namespace rkv {

// What a server has seen lately; kv_recent in kv.x. Times are ages, so no clocks need to agree.

constexpr std::size_t kHappeningsMax = 128;
constexpr std::size_t kGatewaysMax = 64;
constexpr Duration kGatewayCallInterval = seconds(2);
constexpr Duration kGatewaySilence = seconds(10);  // after this it counts as silent
constexpr const char* kRepairHappening = "the state is damaged or wrong, and is fetched anew";

// An event that an operator should know of. Its text names no key and no client.
struct Happening {
  std::uint64_t age_ms = 0;
  bool is_trouble = false;
  std::string text;
  static void fields(auto& io, auto& it) {
    io(it.age_ms, it.is_trouble, xdr::text(it.text, kReasonSizeMax));
  }
};

struct SeenGateway {
  std::string address;       // HOST:PORT, where it serves etcd's clients
  std::uint64_t age_ms = 0;  // of its last call

  bool is_silent() const { return age_ms > static_cast<std::uint64_t>(kGatewaySilence.ms()); }
  static void fields(auto& io, auto& it) { io(xdr::text(it.address, kReasonSizeMax), it.age_ms); }
};

struct Recent {
  std::vector<SeenGateway> gateways;
  std::vector<Happening> happenings;  // the oldest first
  std::uint64_t memory_bytes = 0;
  std::uint64_t failed_calls = 0;  // since the start, as the next two
  std::uint64_t syncs = 0;
  std::uint64_t sync_us = 0;
  std::uint32_t http_port = 0;  // 0: none
  bool uses_https = false;

  static void fields(auto& io, auto& it) {
    io(xdr::list(it.gateways, kGatewaysMax), xdr::list(it.happenings, kHappeningsMax),
       it.memory_bytes, it.failed_calls, it.syncs, it.sync_us, it.http_port, it.uses_https);
  }
};

struct RestoreNote {
  std::uint64_t at_s = 0;    // since 1970; 0: the cluster was never restored
  std::string source = {};   // a user's text
  std::string warning = {};  // about the option --restore; mostly empty
};

// What a server knows of backups, restores and failing gateways; kv_notes in kv.x.
struct Notes {
  bool has_backup = false;
  std::uint64_t backup_age_s = 0;
  RestoreNote restore = {};
  std::vector<SeenGateway> failing_gateways = {};

  static void fields(auto& io, auto& it) {
    io(it.has_backup, it.backup_age_s, it.restore.at_s,
       xdr::text(it.restore.source, kReasonSizeMax), xdr::text(it.restore.warning, kReasonSizeMax),
       xdr::list(it.failing_gateways, kGatewaysMax));
  }
};

}  // namespace rkv
