#pragma once

#include "base/status.h"
#include "rkv/bulk/json_events.h"
#include "rkv/bulk/load_form.h"

namespace rkv::cli {

// Loads JSON, in bounded memory. What `consul kv export`, `etcdctl get -w json` and `rkv get -w
// json` print is known by the fields of these programs, or by the rules. A plain object is loaded
// only if `takes_object`, and a plain list of keys and values only with the format kJson.
//
// Returns why the text is refused. The first 16 MiB of entries are held back until the text has
// ended, so nothing is stored of a smaller text that is refused.
Status load_json(const NextBytes& next, const LoadRules& rules, bool takes_object,
                 const LoadSink& sink);

}  // namespace rkv::cli
