# Three nodes for one machine, at localhost:9092-9094. See docs/packages.md.
name: tidemark

x-node: &node
  image: tidemark:latest
  pull_policy: never
  restart: unless-stopped
  stop_grace_period: 2m
  mem_limit: 1g

x-environment: &environment
  CLUSTER_ID: ${CLUSTER_ID:?set it to the output of tidemark random-uuid}
  TIDEMARK_FORMAT: ${TIDEMARK_FORMAT:-false}
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@node-1:19093,2@node-2:19093,3@node-3:19093
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_INTER_BROKER_LISTENER_NAME: INTERNAL
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: HOST:PLAINTEXT,INTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT

services:
  node-1:
    <<: *node
    ports: ["127.0.0.1:9092:9092"]
    volumes: ["node-1:/var/lib/tidemark"]
    environment:
      <<: *environment
      KAFKA_NODE_ID: "1"
      KAFKA_LISTENERS: HOST://:9092,INTERNAL://node-1:19092,CONTROLLER://node-1:19093
      KAFKA_ADVERTISED_LISTENERS: HOST://localhost:9092,INTERNAL://node-1:19092
  node-2:
    <<: *node
    ports: ["127.0.0.1:9093:9093"]
    volumes: ["node-2:/var/lib/tidemark"]
    environment:
      <<: *environment
      KAFKA_NODE_ID: "2"
      KAFKA_LISTENERS: HOST://:9093,INTERNAL://node-2:19092,CONTROLLER://node-2:19093
      KAFKA_ADVERTISED_LISTENERS: HOST://localhost:9093,INTERNAL://node-2:19092
  node-3:
    <<: *node
    ports: ["127.0.0.1:9094:9094"]
    volumes: ["node-3:/var/lib/tidemark"]
    environment:
      <<: *environment
      KAFKA_NODE_ID: "3"
      KAFKA_LISTENERS: HOST://:9094,INTERNAL://node-3:19092,CONTROLLER://node-3:19093
      KAFKA_ADVERTISED_LISTENERS: HOST://localhost:9094,INTERNAL://node-3:19092

volumes:
  node-1:
  node-2:
  node-3:
