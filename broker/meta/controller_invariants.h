// The rules that every decision of the controller must follow (KIP-455, KIP-497, KIP-903, KIP-966). They are stated on
// the metadata before and after the decision, and are evaluated only in simulations (broker/base/invariant.h).
#pragma once

#include "broker/meta/controller.h"

namespace ordeal::meta {

// `request` is empty for a decision that the controller makes by itself.
void assert_legal(const ControllerConfig& config, const ClusterImage& before, const ControllerRequest& request,
                  const MetadataBatch& records, const ControllerResponse& response = {});

}  // namespace ordeal::meta
