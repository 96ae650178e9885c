// `ordeal-broker --cluster`: runs a test broker until its standard input ends (docs/internals/test-broker.md).
#pragma once

namespace ordeal::testbroker {

int supervise();  // returns the exit code

}  // namespace ordeal::testbroker
