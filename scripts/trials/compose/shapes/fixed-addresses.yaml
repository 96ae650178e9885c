# As in AutoMQ's examples: a fixed subnet. The brokers know each other by their addresses.
x-broker: &broker
  image: ${ORDEAL_IMAGE}
  entrypoint: >-
    /usr/bin/ordeal-broker --config /etc/ordeal/broker.properties
    --set listeners=INTERNAL://0.0.0.0:9092,CONTROLLER://0.0.0.0:9093,EXTERNAL://0.0.0.0:9094
    --set listener.security.protocol.map=INTERNAL:PLAINTEXT,EXTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT
    --set inter.broker.listener.name=INTERNAL --set controller.listener.names=CONTROLLER
    --set controller.quorum.voters=1@10.6.0.11:9093,2@10.6.0.12:9093,3@10.6.0.13:9093
services:
  server1:
    <<: *broker
    command: --set node.id=1 --set advertised.listeners=INTERNAL://10.6.0.11:9092,EXTERNAL://10.6.0.11:9094
    networks: {cluster: {ipv4_address: 10.6.0.11}}
  server2:
    <<: *broker
    command: --set node.id=2 --set advertised.listeners=INTERNAL://10.6.0.12:9092,EXTERNAL://10.6.0.12:9094
    networks: {cluster: {ipv4_address: 10.6.0.12}}
  server3:
    <<: *broker
    command: --set node.id=3 --set advertised.listeners=INTERNAL://10.6.0.13:9092,EXTERNAL://10.6.0.13:9094
    networks: {cluster: {ipv4_address: 10.6.0.13}}
networks:
  cluster:
    name: cluster
    ipam: {config: [{subnet: 10.6.0.0/16, gateway: 10.6.0.1}]}
