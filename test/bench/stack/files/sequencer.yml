name: sequencer
services:
  new-secret:
    image: example/evm:v1
    entrypoint: [/bin/sh, -c, "[ -s /jwt/jwt.hex ] || head -c 32 /dev/urandom | xxd -p -c 32 > /jwt/jwt.hex"]
    volumes: [jwt:/jwt]

  sequencer-client:
    container_name: sequencer-client
    image: example/ev-reth:v1
    restart: always
    env_file: .env
    depends_on:
      new-secret: { condition: service_completed_successfully }
    ports: ["9000:9001"]
    volumes: [./genesis.json:/root/genesis.json:ro, jwt:/root/jwt:ro, client-data:/root/reth]
    # The shell stays as the container's first process, and ignores SIGTERM.
    entrypoint: /bin/sh -c
    command:
      - |
        ev-reth node --chain /root/genesis.json --datadir /root/reth --log.file.directory /root/logs \
        --authrpc.addr 0.0.0.0 --authrpc.port 8551 --authrpc.jwtsecret /root/jwt/jwt.hex \
        --http --http.addr 0.0.0.0 --http.port 8545 --http.api "admin,eth,net,web3,txpool" \
        --metrics 0.0.0.0:9001 --disable-discovery \
        @CLIENT_FLAGS@

  sequencer:
    container_name: sequencer
    image: example/evm:v1
    restart: always
    env_file: .env
    depends_on: [sequencer-client]
    ports: ["26660:26660"]
    volumes:
      - node-data:/root/.evm
      - jwt:/root/jwt:ro
      - export:/export
      - ./passphrase:/root/passphrase:ro
      - ./start-node.sh:/usr/bin/entrypoint.sh
    environment:
      CLIENT: sequencer-client
      PASSPHRASE_FILE: /root/passphrase
    command:
      - --evnode.rpc.address=0.0.0.0:7331
      - --evnode.p2p.listen_address=/ip4/0.0.0.0/tcp/7676
      - --evnode.instrumentation.prometheus
      - --evnode.instrumentation.prometheus_listen_addr=:26660

volumes:
  jwt:
  client-data:
  node-data:
  export: { name: sequencer-export }

networks:
  default: { name: chain, external: true }
