#pragma once

#include <boost/program_options.hpp>

#include "base/status.h"
#include "rkvd/daemon_options.h"

namespace rkv::daemon {

boost::program_options::options_description redis_options(redis::Options& options);

// Whether an rkvd in front of Redis is wanted. `options` has the replication.
inline bool uses_redis(const Options& options) { return options.replication == "redis"; }

// kInvalid, with a reason, if an option has no meaning together with this replication.
Status check_redis_options_apply(const boost::program_options::variables_map& values,
                                 const Options& options);

// Completes Options::redis. kInvalid, with a reason, if an option cannot be read.
Status take_redis_options(const boost::program_options::variables_map& values, Options& options);

}  // namespace rkv::daemon
