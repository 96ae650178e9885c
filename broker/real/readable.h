// Lets a task wait for a descriptor that is not one of Env's streams, such as a pipe.
#pragma once

#include "broker/real/real_scheduler.h"

namespace ordeal::real {

// Also returns at the end of the input, and at once for a regular file. Only one task may wait for a descriptor.
env::Task<> until_readable(RealScheduler* scheduler, int descriptor);

}  // namespace ordeal::real
