# As in Redpanda's quickstart: three brokers from id 0, with their settings on the command line, and a console.
x-broker: &broker
  image: ${ORDEAL_IMAGE}
  entrypoint: >-
    /usr/bin/ordeal-broker --config /etc/ordeal/broker.properties
    --set listeners=INTERNAL://0.0.0.0:9092,CONTROLLER://0.0.0.0:9093,EXTERNAL://0.0.0.0:9094
    --set listener.security.protocol.map=INTERNAL:PLAINTEXT,EXTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT
    --set inter.broker.listener.name=INTERNAL --set controller.listener.names=CONTROLLER
    --set controller.quorum.voters=0@node-0:9093,1@node-1:9093,2@node-2:9093
services:
  node-0:
    <<: *broker
    command: --set node.id=0 --set advertised.listeners=INTERNAL://node-0:9092,EXTERNAL://localhost:19092
    ports: ["19092:9094"]
    volumes: ["node-0:/var/lib/ordeal"]
  node-1:
    <<: *broker
    command: --set node.id=1 --set advertised.listeners=INTERNAL://node-1:9092,EXTERNAL://localhost:29092
    ports: ["29092:9094"]
    volumes: ["node-1:/var/lib/ordeal"]
  node-2:
    <<: *broker
    command: --set node.id=2 --set advertised.listeners=INTERNAL://node-2:9092,EXTERNAL://localhost:39092
    ports: ["39092:9094"]
    volumes: ["node-2:/var/lib/ordeal"]
  console: {image: "${ORDEAL_IMAGE}", entrypoint: [sleep, 1d], ports: ["8080:8080"]}
volumes: {node-0: , node-1: , node-2: }
