#pragma once

#include <cstdint>

namespace rkv {

// Counters of STATUS that rkv reads. A server has each one only with the options that it is about.

// Until the first of its certificates expires.
constexpr const char* kCertificateCounter = "certificate_seconds_left";
// Equal rules have an equal hash, whatever their order and comments.
constexpr const char* kAccessRulesCounter = "access_rules_hash";
// Open connections that carry calls without TLS.
constexpr const char* kPlainCounter = "connections_plain";
constexpr const char* kPeerPlainCounter = "peer_connections_plain";
// The sum of the bits below. Each stays until a reload removes its cause.
constexpr const char* kSecurityProblemsCounter = "security_problems";
constexpr const char* kSecurityProblemsHelp =
    "the sum of 1: the last reload of certificates failed, 2: that of the access rules failed, 4: "
    "a revocation list has expired, or has the own certificate";
constexpr std::uint64_t kCertificatesNotReloaded = 1;
constexpr std::uint64_t kRulesNotReloaded = 2;
constexpr std::uint64_t kRevocationNeedsCare = 4;

// A certificate that expires sooner gets a warning.
constexpr std::uint64_t kSecondsPerDay = 24 * 3600;
constexpr std::uint64_t kCertificateWarningDays = 30;

}  // namespace rkv
