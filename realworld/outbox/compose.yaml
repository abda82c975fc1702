services:
  shop:
    build: .
    command: shop
    environment:
      DATABASE_URL: postgres://shop:secret@db/shop?sslmode=disable
    depends_on: [db]
    restart: always
  relay:
    build: .
    command: relay
    environment:
      DATABASE_URL: postgres://shop:secret@db/shop?sslmode=disable
      KAFKA_BROKERS: kafka:9092
      POLL: ${POLL:-all} # "newer" is the bug
    depends_on: [db, kafka]
    restart: always
  db:
    image: postgres:15
    environment:
      POSTGRES_USER: shop
      POSTGRES_PASSWORD: secret
    volumes:
      - ./schema.sql:/docker-entrypoint-initdb.d/schema.sql:ro
  kafka:
    image: apache/kafka:3.9.0
    environment:
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_LISTENERS: PLAINTEXT://:9092,CONTROLLER://:9093
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka:9092
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka:9093
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
