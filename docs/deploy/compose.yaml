# Put tardigrade-gateway-VERSION.tgz beside this file, as the Dockerfile says. Then:
# docker compose run --rm gateway user add admin --role admin
# docker compose up --detach
name: tardigrade
services:
  gateway:
    build: .
    image: tardigrade
    restart: unless-stopped
    init: true
    stop_grace_period: 15s
    ports: ["8883:8883", "8443:8443"]
    volumes:
      - data:/data
      - ./tardigrade.yaml:/etc/tardigrade/tardigrade.yaml:ro
    # For a board at a cable:
    # devices: [/dev/ttyACM0]
    # group_add: [dialout]
    mem_limit: 512m
    read_only: true
    tmpfs: [/tmp]
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    logging:
      driver: local
      options: { max-size: 10m, max-file: "5" }
volumes:
  data:
