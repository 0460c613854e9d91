name: da
services:
  local-da:
    container_name: local-da
    image: example/local-da:v1
    restart: always
    command: [-listen-all]

networks:
  default: { name: chain }
