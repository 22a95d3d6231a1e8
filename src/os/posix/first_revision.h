#pragma once

#include "base/ids.h"
#include "base/status.h"

namespace rkv::posix {

// A cluster that is restored, or recovered alone, takes the place of an old one whose clients may
// still run. They have seen revisions and epochs that the new cluster knows nothing of. So it
// begins above all that the old one can have given out.

// The highest first revision. Readers of JSON keep numbers up to here exact.
constexpr Position kFirstRevisionMax = Position{1} << 53;
// More writes than a cluster makes in half a year.
constexpr Position kRevisionJump = Position{1} << 40;

// 2^20 revisions for each second since 2020, by the clock of this host. No cluster writes so fast:
// one that began at or below this number stays below it.
Position revision_by_clock();

// The first revision after a cluster that is known to have reached `known`. It is `wanted` if that
// is higher, and else `known` plus kRevisionJump. kInvalid if it is above kFirstRevisionMax.
Result<Position> first_revision(Position known, Position wanted);

}  // namespace rkv::posix
