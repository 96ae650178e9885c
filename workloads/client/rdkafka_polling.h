// While a producer has records that it may not send yet, librdkafka's broker threads call poll() with a timeout of 0 in
// a loop. On a small machine, they then take most of the CPU time from the brokers that they are waiting for.
#pragma once

namespace ordeal::client {

// From now on, such calls of librdkafka's threads wait briefly. A response or a new request still wakes them at once.
void limit_busy_polling();

}  // namespace ordeal::client
