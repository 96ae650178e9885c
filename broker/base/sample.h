// Drawn durations and ids, by integers only: floats would differ between machines' libraries.
#pragma once

#include "broker/base/random.h"
#include "broker/base/types.h"

namespace ordeal {

// One draw. The tail is cut at five means: a rare giant gap would leave a short run without faults.
Duration sample_exponential(Duration mean, Random& random);

Uuid draw_uuid(Random& random);  // two draws

}  // namespace ordeal
