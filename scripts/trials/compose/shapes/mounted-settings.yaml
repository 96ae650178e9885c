# As with Strimzi's image: a shell command starts the broker from a mounted file. The data is in a directory of the project.
services:
  kafka:
    image: ${KAFKA_IMAGE}
    entrypoint: [bash, -c, "exec bash /opt/start $${SETTINGS}"]
    env_file: [kraft.env, single.env]
    environment: {SETTINGS: /config/server.properties}
    ports: [{target: 9092, published: 9092}]
    volumes: ["./server.properties:/config/server.properties:ro", "./data:/data"]
