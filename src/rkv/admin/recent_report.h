#pragma once

#include <string>
#include <vector>

#include "client/core/cluster_verdict.h"
#include "client/core/target.h"
#include "client/status/notes_view.h"
#include "client/status/recent_view.h"
#include "rkv/syntax/command_options.h"

namespace rkv::cli {

// Asks the replicas that have answered STATUS.
client::RecentView ask_recent(const std::vector<client::StatusRow>& rows,
                              const client::Target& target, Duration timeout);
client::NotesView ask_notes(const std::vector<client::StatusRow>& rows,
                            const client::Target& target, Duration timeout);

// Adds the fields of the notes to the result of status_json(), for each replica that has answered.
Json with_notes(Json status, const std::vector<client::StatusRow>& rows,
                const client::NotesView& notes);

// The lines of `rkv status` about gateways; empty if there are none.
std::string describe_gateways(const client::RecentView& view);
// What `rkv status --events` prints.
std::string describe_events(const client::RecentView& view, OutputFormat format);

}  // namespace rkv::cli
