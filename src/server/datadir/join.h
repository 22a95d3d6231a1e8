#pragma once

#include <string>
#include <vector>

#include "base/status.h"
#include "os/net/address.h"
#include "replication/admission/disk_record.h"
#include "server/datadir/data_options.h"
#include "server/datadir/identity.h"
#include "server/datadir/replica_files.h"
#include "server/datadir/stored_members.h"

namespace rkv::datadir {

// Parses the text of --join: HOST[:PORT],... A PORT alone is on this host. kInvalid with a reason
// for people.
Result<std::vector<net::HostPort>> members_to_ask(const std::string& option);

// The calls of a start with --join to the members that the option names. They run turns of the
// loop, for at most 10 s each. A failure has a reason for people.

// The identity of a new replica. The cluster knows its number. Its disk gets an id here, which
// meet_cluster() shows when the directory is complete: so an interrupted start can be repeated.
// Fails if that member has joined with another disk. With --name it makes no call, and returns the
// identity of DataOptions::place.
Result<Identity> identity_to_join(const DataOptions& options, ReplicaFiles& files);

// Joins the cluster with this disk, if the replica has not done so yet. Else, with --join, it asks
// for the present members: all of them may have changed while this replica was away.
Status meet_cluster(const DataOptions& options, ReplicaFiles& files, const DiskId& disk,
                    StoredMembers& members);

}  // namespace rkv::datadir
