#include "broker/real/readable.h"

#include <poll.h>

#include <boost/asio/posix/stream_descriptor.hpp>

#include "broker/env/sync.h"

namespace ordeal::real {

env::Task<> until_readable(RealScheduler* scheduler, int descriptor) {
  boost::asio::posix::stream_descriptor watched(scheduler->context(), descriptor);
  // Asio can report an event of a descriptor that it has watched before.
  for (pollfd state{descriptor, POLLIN, 0}; ::poll(&state, 1, 0) <= 0;) {
    env::OneShot<bool> has_event(*scheduler);
    watched.async_wait(boost::asio::posix::descriptor_base::wait_read,
                       [&has_event](const boost::system::error_code&) { has_event.set(true); });
    co_await has_event.wait();
  }
  watched.release();
}

}  // namespace ordeal::real
