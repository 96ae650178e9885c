# As with Bitnami's image: prefixed variables, a volume, no advertised host, and the default transaction log.
services:
  kafka:
    image: ${KAFKA_IMAGE}
    ports: ["9092"]
    volumes: ["logs:/tmp"]
    env_file: kraft.env
    environment:
      - KAFKA_CFG_ADVERTISED_LISTENERS=PLAINTEXT://:9092
      - KAFKA_CFG_OFFSETS_TOPIC_REPLICATION_FACTOR=1
volumes:
  logs: {driver: local}
