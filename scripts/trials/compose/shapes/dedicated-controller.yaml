# As in Debezium's KRaft examples: separate roles, and links in place of depends_on.
x-node: &node
  image: ${KAFKA_IMAGE}
  env_file: [kraft.env, single.env]
services:
  controller:
    <<: *node
    environment: {KAFKA_PROCESS_ROLES: controller, KAFKA_LISTENERS: "CONTROLLER://:9093"}
  kafka:
    <<: *node
    links: ["controller:quorum"]
    environment:
      KAFKA_NODE_ID: 4
      KAFKA_PROCESS_ROLES: broker
      KAFKA_LISTENERS: PLAINTEXT://kafka:9092
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@quorum:9093
