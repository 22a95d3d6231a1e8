#pragma once

#include <cstdint>

namespace rkv::bench {

// Fields of etcd's messages, by the names that they have there.
constexpr unsigned kPutRequestKey = 1, kPutRequestValue = 2;
constexpr unsigned kRangeRequestKey = 1, kRangeRequestEnd = 2, kRangeRequestLimit = 3;
constexpr unsigned kRangeRequestRevision = 4, kRangeRequestKeysOnly = 8, kRangeRequestCountOnly = 9;
constexpr unsigned kRangeResponseKvs = 2, kRangeResponseCount = 4;
constexpr unsigned kKeyValueKey = 1, kKeyValueModRevision = 3, kKeyValueValue = 5;
constexpr unsigned kTxnRequestCompare = 1, kTxnRequestSuccess = 2, kTxnRequestFailure = 3;
constexpr unsigned kCompareTarget = 2, kCompareKey = 3, kCompareModRevision = 6;
constexpr std::uint64_t kTargetMod = 2;
constexpr unsigned kRequestOpRange = 1, kRequestOpPut = 2, kResponseOpRange = 1;
constexpr unsigned kTxnResponseSucceeded = 2, kTxnResponseResponses = 3;
constexpr unsigned kResponseHeader = 1, kHeaderMemberId = 2, kHeaderRevision = 3;
constexpr unsigned kStatusResponseVersion = 2, kStatusResponseLeader = 4;
constexpr unsigned kWatchRequestCreateRequest = 1, kWatchCreateRequestKey = 1;
constexpr unsigned kWatchResponseCreated = 3, kWatchResponseCanceled = 4, kWatchResponseEvents = 11;
constexpr unsigned kEventKv = 2;

}  // namespace rkv::bench
