// What the program needs of a workload.
#pragma once

#include "broker/base/result.h"

namespace ordeal::workload {

class Drive {
 public:
  virtual ~Drive() = default;
  virtual Status start() = 0;       // opens every history file and client, then starts the threads
  virtual void pause(bool paused) = 0;  // nothing new is sent or begun meanwhile
  virtual Status finish() = 0;      // nothing new is sent; what is under way ends; the first error any thread met
  virtual bool failed() const = 0;  // a thread met an error that makes the history unusable
};

}  // namespace ordeal::workload
