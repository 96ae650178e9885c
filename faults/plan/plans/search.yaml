name: search
description: Runs generated request sequences with and without elections, restarts and other disturbances, and compares the responses.
time: 5m
workload: {name: log, rate: 50, producers: 2, consumers: 1}
situations: [search]
rounds: [idle]
