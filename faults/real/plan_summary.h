// Counts what became of the steps of a plan on real processes, and whether that is enough for a verdict.
#pragma once

#include "faults/real/injector.h"

namespace ordeal::nemesis {

nlohmann::json summary_of(const plan::Plan& plan, const Injector& injector);  // docs/formats/nemesis.md

}  // namespace ordeal::nemesis
