# Three nodes for one machine: clients connect to localhost:9092-9094, and the console is at http://localhost:9404/dashboard/.
# Other services in this file connect to node-1:19092. See docs/start/packages.md.
name: tidemark

x-node: &node
  image: tidemark:0.5.0
  pull_policy: never
  restart: unless-stopped
  stop_grace_period: 2m
  mem_limit: 1g
  healthcheck:
    test:
      [
        CMD,
        bash,
        -c,
        'exec 3<>/dev/tcp/127.0.0.1/9404 && printf "GET /readyz HTTP/1.0\r\n\r\n" >&3 && head -n 1 <&3 | grep -q " 200 "',
      ]
    interval: 2s
    start_period: 10m

x-environment: &environment
  KAFKA_TIDEMARK_FORM: node-1:19093,node-2:19093,node-3:19093
  KAFKA_TIDEMARK_HTTP_LISTENER: 0.0.0.0:9404
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_INTER_BROKER_LISTENER_NAME: INTERNAL
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: HOST:PLAINTEXT,INTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT
  TIDEMARK_BOOTSTRAP_SERVER: node-1:19092,node-2:19092,node-3:19092

services:
  node-1:
    <<: *node
    ports: ["127.0.0.1:9092:9092", "127.0.0.1:9404:9404"]
    volumes: ["node-1:/var/lib/tidemark"]
    environment:
      <<: *environment
      KAFKA_NODE_ID: "1"
      KAFKA_LISTENERS: HOST://:9092,INTERNAL://node-1:19092,CONTROLLER://node-1:19093
      KAFKA_ADVERTISED_LISTENERS: HOST://localhost:9092,INTERNAL://node-1:19092
  node-2:
    <<: *node
    ports: ["127.0.0.1:9093:9093", "127.0.0.1:9405:9404"]
    volumes: ["node-2:/var/lib/tidemark"]
    environment:
      <<: *environment
      KAFKA_NODE_ID: "2"
      KAFKA_LISTENERS: HOST://:9093,INTERNAL://node-2:19092,CONTROLLER://node-2:19093
      KAFKA_ADVERTISED_LISTENERS: HOST://localhost:9093,INTERNAL://node-2:19092
  node-3:
    <<: *node
    ports: ["127.0.0.1:9094:9094", "127.0.0.1:9406:9404"]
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
