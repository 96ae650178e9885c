// The one main() every *_test target shares.
#define DOCTEST_CONFIG_IMPLEMENT_WITH_MAIN
#include <doctest/doctest.h>

#include "broker/base/events_test.h"

REGISTER_LISTENER("events", 1, ordeal::TestEvents);
