#pragma once

namespace rkv {

// The way on when too many members are lost for a change of members. It ends a sentence.
constexpr const char* kRecoverAloneAdvice =
    "stop all replicas, and make the one with the newest data a new cluster: rkvd --recover-alone "
    "--data-dir DIR";

}  // namespace rkv
