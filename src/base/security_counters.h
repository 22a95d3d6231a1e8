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
    "a revocation list has expired, or has the own certificate, 8: a renewed certificate lacks the "
    "own host, 16: a file of rules or users is newer than what is in force";
constexpr std::uint64_t kCertificatesNotReloaded = 1;
constexpr std::uint64_t kRulesNotReloaded = 2;
constexpr std::uint64_t kRevocationNeedsCare = 4;
constexpr std::uint64_t kRenewalLacksHost = 8;
constexpr std::uint64_t kRulesAreNewer = 16;
// The options that a new member needs too, as the sum of the bits below.
constexpr const char* kTlsOptionsCounter = "tls_options";
constexpr const char* kTlsOptionsHelp =
    "the sum of 1: --tls require, 2: --peer-tls require, 4: --one-root, 8: --peer-any-address, 16: "
    "--client-cert require, 32: --crl, 64: --peer-crl";
constexpr std::uint64_t kWithTlsRequired = 1;
constexpr std::uint64_t kWithPeerTlsRequired = 2;
constexpr std::uint64_t kWithOneRoot = 4;
constexpr std::uint64_t kWithAnyPeerAddress = 8;
constexpr std::uint64_t kWithClientCertificate = 16;
constexpr std::uint64_t kWithCrl = 32;
constexpr std::uint64_t kWithPeerCrl = 64;

// A certificate that expires sooner gets a warning.
constexpr std::uint64_t kSecondsPerDay = 24 * 3600;
constexpr std::uint64_t kCertificateWarningDays = 30;

}  // namespace rkv
