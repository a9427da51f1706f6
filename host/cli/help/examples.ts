/** What `--help` prints below a command's options. Each key is a command's path, and "" is `tardi` itself. */

export const NOTES: Readonly<Record<string, string>> = {
  "": `Which command runs what:
  start          a ready-made demo, to see what Tardigrade does
  dev            your app, again after each save, while you write it
  run            your app once, to try it or to watch it on a real board
  boards run     many virtual boards with your app, to try a running gateway
  simulate       your boards, rules and gateway together, days in minutes
  world run      Tardigrade's replication under faults, without your app`,
  "cluster status": `On a node of a site, the table has these columns:
  node      name of the node
  store     its role in the replicated store: "leads" (the leader),
            "follows" (a follower), "witness", or "no answer"
  copies    the state of its replica of the readings:
              in sync          has everything that the other nodes have
              N MB behind      still catching up
              fetches history  still copying older history
              not heard        unreachable for replication
              differs          its history differs, and could not be repaired
              one copy since   its new readings are on its own disk only
  devices   number of devices that it owns
  forwards  whether it forwards the site's data to the upstream broker
The exit code is 1 if the site has no majority.`,
  "what-if": `The kinds are rule, sensor, device, bridge, bus, receiver, broker, disk, node
and mains.

The devices come from simulation.mts beside the configuration, if there is one.
Stand-ins play the other devices in the gateway's data folder, which is only
read. The gateway may be running. Nothing is sent to any device or receiver.

The exit code is 1 if a failure is unattended, or could not be simulated.`,
  "config history": `The version in use has the state "active". A version is "rolled back" if a gateway
did not run properly with it; --json calls that state "taken back".`,
};

/** A test parses every line with the program, so that none goes out of date. */
export const EXAMPLES: Readonly<Record<string, readonly string[]>> = {
  "": [
    "tardi start          # try everything in simulation, without hardware",
    "tardi init lamp      # create a firmware project in the folder lamp",
    "tardi gateway run    # run a gateway with its dashboard",
    "tardi help flash     # show the options and examples of one command",
  ],
  start: ["tardi start", "tardi start --gateways 3 --kill-gateway 20 --for 120"],
  init: [
    "tardi init lamp",
    "tardi init freezer --board esp32-c3",
    "tardi init my-sensor --driver",
    "tardi init cellar --example brewery",
  ],
  dev: ["tardi dev app.ts", "tardi dev app.ts --inspect", "tardi dev app.ts --device pot-1"],
  run: ["tardi run app.ts --for 5s", "tardi run app.ts --board pico"],
  build: [
    "tardi build app.ts --out image",
    "tardi build app.ts --board pico --stats",
    "tardi build app.ts --sdk cmake --out tardigrade",
  ],
  test: [
    "tardi test",
    "tardi test --watch --run vitest",
    "tardi test lamp.test.yaml --board pico --junit junit.xml",
    "tardi test lamp.test.yaml --profile",
    "tardi test --soak 30d",
  ],
  inspect: ["tardi inspect app.ts", "tardi inspect lamp-1.0.0.wasm lamp-1.1.0.wasm"],
  flash: [
    "tardi flash app.ts --board pico --trust release.pub",
    "tardi flash firmata --board uno --port /dev/ttyACM0",
  ],
  provision: [
    "tardi provision lift-1.0.0.wasm --board pico --id lift-01 --revision b --tag north --set start=250",
    "tardi provision lift-1.0.0.wasm units.csv --board pico-w --network Works --gateway node-1",
  ],
  "wifi set": ["tardi wifi set cooler-01 --network Barn --gateway 192.0.2.5"],
  "wifi change": ["tardi wifi change cooler-01 --network Greenhouse --username ada"],
  "boards run": ["tardi boards run --image image --prefix lamp --count 3"],
  "boards check": [
    "tardi boards check /dev/ttyUSB0 --quick",
    "tardi boards check --board esp32-c3 --device probe-1",
  ],
  release: [
    "tardi release app.ts --key release.key",
    "tardi release app.ts --board esp32-c3 --firmware",
    "tardi release --firmware zephyr.signed.bin --symbols zephyr.elf",
  ],
  update: [
    "tardi update lamp-01 lamp-1.1.0.wasm",
    "tardi update tag:lamps lamp-1.1.0.wasm --waves 10,50 --site-hours 02:00-05:00",
    "tardi update tag:lamps lamp-1.1.0.wasm --keep --dry-run",
  ],
  rollout: ["tardi rollout list", "tardi rollout revert 1", "tardi rollout resume 2 --ignore-holds"],
  "gateway init": [
    "tardi gateway init --site plant --admin ana",
    "tardi gateway init --plain-port 1883",
    "tardi gateway init --name gateway.example.com",
  ],
  authority: ["tardi authority rotate", "tardi authority switch 3fa81c07b2d9"],
  "gateway run": ["tardi gateway run --config /etc/tardigrade/tardigrade.yaml"],
  "config get": ["tardi config get mqtt.port"],
  "config set": [
    "tardi config set mqtt.port 1884 log.level debug",
    "tardi config set --site forward.url mqtt://cloud.example:1883",
  ],
  "config apply": ["tardi config apply", "tardi config apply greenhouses fanOnC=27"],
  cluster: [
    "tardi cluster invite        # prints the command to run on a new node",
    "tardi cluster status",
    "tardi cluster remove barn",
  ],
  backup: ["tardi backup today.tar.gz"],
  restore: ["tardi restore today.tar.gz --data restored"],
  devices: ["tardi devices --url mqtts://gateway.example:8883 --username ana"],
  login: ["tardi login mqtts://gateway.example:8883 --site plant --username ana"],
  "device add": ["tardi device add lamp-01", "tardi device add plug --topic 'tele/plug/#'"],
  "device tag": ["tardi device tag greenhouse-2 valve-01 valve-02"],
  "device inspect": ["tardi device inspect zigbee2mqtt-door", "tardi device inspect"],
  "device replaced": ["tardi device replaced pump-1", "tardi device replaced pump-1 probe --use old"],
  "device at": ["tardi device at pump-1 tuesday"],
  command: ["tardi command greenhouse-01 water seconds=5", "tardi command tag:greenhouse-2 close-valve"],
  "output why": ["tardi output why pump"],
  "output override": ["tardi output override pump running=true --for 40m"],
  "shadow set": ["tardi shadow set greenhouse-01 fanOnC=27"],
  "crashes list": ["tardi crashes", "tardi crashes --device pump-37", "tardi crashes f6867778"],
  "crashes replay": [
    "tardi crashes replay pump-37",
    "tardi crashes replay pump-37 --last 1m --test crash.test.ts",
    "tardi crashes replay night.rec --release lift-1.1.0.wasm",
  ],
  "crashes record": ["tardi crashes record pump-37"],
  logs: ["tardi logs lamp-01", "tardi logs --text valve --from 2026-03-03 --no-follow"],
  export: [
    "tardi export week.csv --device greenhouse-01 --resolution raw",
    "tardi export doors.csv --states doorOpen",
  ],
  "plugin run": ["tardi plugin run tank.wasm --topic tank/north/raw --hex 04b00e7401"],
  "alerts ack": ["tardi alerts ack silent pump-1"],
  "alerts shelve": ["tardi alerts shelve --tag barn --for 8h"],
  "alerts maintenance": ["tardi alerts maintenance --for 2h"],
  why: ["tardi why silent pump-1"],
  report: ["tardi report tag:freezer temperature --on 2026-03", "tardi report --by month --csv"],
  consumption: ["tardi consumption meter-1 energy", "tardi consumption meter-1 water --by month --on 2026"],
  "history import": [
    "tardi history import week.csv --dry-run",
    "tardi history import logger.csv --device freezer-1 --column Temp=temperature",
    "tardi history import usage.xlsx --device meter-1 --column Usage=energy --values amounts",
  ],
  "history undo": ["tardi history undo --dry-run"],
  "history join": ["tardi history join freezer-old freezer-1"],
  "history delete": ["tardi history delete freezer-1 temperature --on 2026-03-01 --dry-run"],
  "corrections set": ["tardi corrections set meter-1 water 2026-03-01T14:30 425.31 --comment misread"],
  forecast: ["tardi forecast", "tardi forecast tank-1 level --below 10"],
  recovery: ["tardi recovery on app pump-01", "tardi recovery off link pump-01"],
  "fleet rename": ["tardi fleet rename north harbour --passwords /etc/mosquitto/passwords"],
  "fleet user add": ["tardi fleet user add nora --role viewer --sites north,south"],
  "user add": ["tardi user add ana --role operator", "tardi user add ben --role viewer --tags acme"],
  "token add": ["tardi token add prometheus --role viewer --days 365"],
  audit: ["tardi audit --failed", "tardi audit search water --device greenhouse-01 --on 2026-03-03"],
  simulate: ["tardi simulate", "tardi simulate --skip 2d --speed 600 --faults 6h"],
  "what-if": [
    "tardi what-if",
    "tardi what-if mains freezer-1        # only the mains, and one device with its sensors",
    "tardi what-if --within 15m --except device:garden-light",
  ],
  "world run": ["tardi world run --seed 7 --for 10m --nodes 5", "tardi world run --gateways 3 --copies"],
};
