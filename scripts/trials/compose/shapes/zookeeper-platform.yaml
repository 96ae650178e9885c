# As in Confluent's examples: ZooKeeper, a listener for containers and one for the host, and services that use the broker.
version: "2"
services:
  zk:
    image: ${KAFKA_IMAGE}
    container_name: coordination
    ports: ["2181:2181"]
    environment: {ZOOKEEPER_CLIENT_PORT: 2181}
  broker:
    image: ${KAFKA_IMAGE}
    hostname: broker
    depends_on: [zk]
    ports: ["9092:9092", "9101:9101"]
    env_file: single.env
    environment:
      KAFKA_ZOOKEEPER_CONNECT: coordination:2181/kafka
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT
      KAFKA_LISTENERS: PLAINTEXT://broker:29092,HOST://0.0.0.0:9092
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://broker:29092,HOST://localhost:9092
  registry: {image: "${ORDEAL_IMAGE}", entrypoint: [sleep, 1d], depends_on: [broker], ports: ["8081:8081"]}
