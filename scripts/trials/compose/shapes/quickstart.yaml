# One broker that advertises localhost, as in Apache Kafka's quickstart.
services:
  broker:
    image: ${KAFKA_IMAGE}
    container_name: broker
    ports: ["9092:9092"]
    env_file: [kraft.env, single.env]
    environment:
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://localhost:9092
