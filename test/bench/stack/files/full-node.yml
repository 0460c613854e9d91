name: full-node
services:
  new-secret:
    image: example/evm:v1
    entrypoint: [/bin/sh, -c, "[ -s /jwt/jwt.hex ] || head -c 32 /dev/urandom | xxd -p -c 32 > /jwt/jwt.hex"]
    volumes: [jwt:/jwt]

  full-client:
    container_name: full-client
    image: example/ev-reth:v1
    restart: always
    env_file: .env
    depends_on:
      new-secret: { condition: service_completed_successfully }
    ports: ["8545:8545", "9002:9001"]
    volumes:
      - ./genesis.json:/root/genesis.json:ro
      - ./start-client.sh:/entrypoint.sh
      - jwt:/root/jwt:ro
      - client-data:/root/reth
    entrypoint: /entrypoint.sh
    command: >-
      --chain=/root/genesis.json --datadir=/root/reth --log.file.directory=/root/logs
      --authrpc.addr=0.0.0.0 --authrpc.port=8551 --authrpc.jwtsecret=/root/jwt/jwt.hex
      --http --http.addr=0.0.0.0 --http.port=8545 --http.api=admin,eth,net,web3,txpool
      --metrics=0.0.0.0:9001 --disable-discovery
      @CLIENT_FLAGS@

  full-node:
    container_name: full-node
    image: example/evm:v1
    restart: always
    env_file: .env
    depends_on: [full-client]
    ports: ["7331:7331", "26662:26660"]
    volumes:
      - node-data:/root/.evm
      - jwt:/root/jwt:ro
      - export:/export
      - ./start-node.sh:/usr/bin/entrypoint.sh
    environment:
      CLIENT: full-client
    command:
      - --evnode.rpc.address=0.0.0.0:7331
      - --evnode.p2p.listen_address=/ip4/0.0.0.0/tcp/7676
      - --evnode.instrumentation.prometheus
      - --evnode.instrumentation.prometheus_listen_addr=:26660

volumes:
  jwt:
  client-data:
  node-data:
  export: { name: sequencer-export, external: true }

networks:
  default: { name: chain, external: true }
