# As in Conduktor's stacks: listeners for containers, for the host and for containers of other projects.
services:
  kafka1:
    image: ${KAFKA_IMAGE}
    ports: ["9092:9092", "29092:29092"]
    extra_hosts: ["host.docker.internal:host-gateway"]
    env_file: [kraft.env, single.env]
    environment:
      KAFKA_LISTENERS: OWN://:19092,HOST://:9092,OTHERS://:29092,CONTROLLER://:9093
      KAFKA_ADVERTISED_LISTENERS: OWN://kafka1:19092,HOST://${HOST_IP:-127.0.0.1}:9092,OTHERS://host.docker.internal:29092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: OWN:PLAINTEXT,HOST:PLAINTEXT,OTHERS:PLAINTEXT,CONTROLLER:PLAINTEXT
      KAFKA_INTER_BROKER_LISTENER_NAME: OWN
