# As in the OpenTelemetry demo: no published broker, a named network, limits, a health check and a job that runs once.
services:
  kafka:
    image: ${KAFKA_IMAGE}
    restart: unless-stopped
    deploy: {resources: {limits: {memory: 1G}}}
    logging: {driver: json-file, options: {max-size: 5m}}
    env_file: [kraft.env, single.env]
    environment: ["KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://kafka:9092"]
    healthcheck: {test: [CMD, bash, -c, ": </dev/tcp/kafka/9092"], interval: 3s, retries: 60}
  topics:
    image: ${KAFKA_IMAGE}
    entrypoint: [sleep, "2"]
    depends_on: {kafka: {condition: service_healthy}}
  checkout:
    image: ${ORDEAL_IMAGE}
    entrypoint: [sleep, 1d]
    depends_on: {topics: {condition: service_completed_successfully}}
networks:
  default: {name: shop}
