#pragma once

#include "base/status.h"
#include "client/core/client.h"
#include "client/recipes/loader.h"
#include "formats/etcd_snapshot/reader.h"
#include "rkv/syntax/command_options.h"

namespace rkv::cli {

// Grants the leases of etcd's snapshot with their ids, and hands its keys to the loader. They get
// new revisions. Without --new-revisions it refuses a cluster whose revision is below the file's,
// before any write: etcd's clients would wait in silence.
Status load_snapshot(const snapshot::Reader& reader, const Options& options, client::Client& client,
                     client::Loader& loader);

}  // namespace rkv::cli
