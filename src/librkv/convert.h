#pragma once

#include <chrono>
#include <optional>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "base/time.h"
#include "client/core/client.h"
#include "client/recipes/listing.h"
#include "librkv/librkv.h"

// Between the types that librkv.h promises to programs and those of src/client, which may change
// with every release.
namespace rkv::library {

StatusCode status_code_of(librkv::Code code);  // kOk for a code that src/client lacks

// Less than 0 counts as a time that is over already, and more than a year as a year.
Duration duration_of(std::chrono::milliseconds time);
Result<client::Target> target_of(Result<std::vector<client::Server>> servers,
                                 const librkv::ClientOptions& options, const net::TlsFiles& tls);
client::ClientOptions client_options_of(const librkv::ClientOptions& options);
client::CallOptions call_options_of(std::chrono::milliseconds timeout);
client::CallOptions call_options_of(const librkv::ReadOptions& options);
client::CallOptions call_options_of(const librkv::ListOptions& options);
client::WriteConditions conditions_of(const librkv::WriteOptions& options);
client::Step step_of(const librkv::Step& step);
client::Transaction transaction_of(const librkv::Transaction& transaction);
// The query for the page that `next` of the page before names; empty: for the first page.
client::RangeQuery query_of(const librkv::Range& range, const librkv::ListOptions& options,
                            std::string_view next);

librkv::Entry entry_of(client::Entry entry);
std::optional<librkv::Entry> entry_of(std::optional<client::Entry> entry);
void take_status(const Status& status, librkv::Result* result);
librkv::ReadResult result_of(client::ReadOutcome outcome);
librkv::ReadManyResult result_of(client::ReadManyOutcome outcome);
librkv::CountResult result_of(const client::CountOutcome& outcome);
librkv::CountResult result_of(const client::RemoveRangeOutcome& outcome);
librkv::ReplicasResult result_of(const Result<client::ReplicaList>& list);
librkv::WriteResult result_of(client::WriteOutcome outcome);
librkv::BatchResult result_of(std::vector<client::WriteOutcome> outcomes);
librkv::TransactResult result_of(client::TransactOutcome outcome);
librkv::Page result_of(client::PageOutcome outcome);

}  // namespace rkv::library
