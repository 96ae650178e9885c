// What befalls a client of its own accord, drawn from the seed: it dies without a word and comes back, or stands still.
#pragma once

#include "broker/base/random.h"
#include "broker/base/result.h"
#include "workloads/client/time.h"
#include "workloads/config/config.h"
#include "workloads/history/writer.h"

namespace ordeal::workload {

struct AccidentPlan {
  double crash_every_s = 0;  // on average; 0: never
  double back_after_s = 2;   // how long a dead one is missed, at most
  double slow_every_s = 0;   // on average; 0: never
  double slow_s = 0;         // at most
};

class Accidents {
 public:
  Accidents(const AccidentPlan& plan, Random random, client::Time& time);
  bool crash_due();                                                      // true once, and then not before the next
  void stand_still(history::Recorder& recorder, std::uint16_t process);  // if it is time for that
  Instant back_at();
  void calm() { calm_ = true; }  // nothing happens any more

 private:
  Instant soon(double mean_s);

  AccidentPlan plan_;
  Random random_;
  client::Time& time_;
  Instant crash_at_;
  Instant slow_at_;
  bool calm_ = false;
};

bool happens(Random& random, double share);  // in so many of all cases, 0 to 1

}  // namespace ordeal::workload
