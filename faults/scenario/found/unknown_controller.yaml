# The returning voter has no address of the controller, so it cannot answer its appends. It must ask the other nodes.
name: found.unknown_controller
title: a voter is added and becomes the controller while another voter is down
cluster:
  nodes: 4
  set: {controller.quorum.voters: "1@10.77.0.11:9094,2@10.77.0.12:9094,3@10.77.0.13:9094"}
workload: {rate: 10, topics: [{name: t, partitions: 1, replication: 3}]}
script:
  - run: 1s
  - kill: 3
  - {wait: "fenced(3)", message: the voter is fenced}
  - voters: {add: 4}
  - repeat:
      times: 40
      do:
        - if: controller() != 4
          then:
            - let: {old: controller()}
            - kill: old
            - run: 2s
            - start: old
            - {wait: "serving(1) and serving(2) and serving(4)", message: a controller is elected}
  - {expect: "controller() == 4", message: the new voter is the controller}
  - start: 3
  - {wait: "serving(3)", within: 5s, message: the returning voter catches up}
  - {wait: whole(), message: all replicas are in sync}
