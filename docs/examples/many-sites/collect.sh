#!/bin/bash
# Many sites under one roof: each forwards to one broker, and this script writes their readings to InfluxDB.
#
#   site north ─┐
#   site south ─┴─► mosquitto ─► collect.sh ─► InfluxDB ◄─ Grafana, influx
#
# On the central machine, in a copy of this folder that the user mosquitto may write to:
#
#   apt-get install mosquitto mosquitto-clients influxdb jq curl
#   touch passwords; for user in north south collector; do mosquitto_passwd passwords $user; done
#   mosquitto -c mosquitto.conf &
#   ./collect.sh -p 1884 -u collector -P SECRET   # for mosquitto_sub; better in ~/.config/mosquitto_sub
#
# Then give each site the lines of tardigrade.yaml, and ask across all of them:
#
#   curl -G http://127.0.0.1:8086/query?db=sites \
#     --data-urlencode 'q=SELECT mean(value) FROM readings GROUP BY site, metric'
#
# While the broker is away the sites keep their readings; while this script is, the broker does; while
# InfluxDB is, this script waits. A point is named by its tags and millisecond, so one that comes twice is
# stored once. What is in the pipe when the script is killed is missing here, and still in its site's history.
set -euo pipefail
influx=${INFLUX_URL:-http://127.0.0.1:8086}

post() {
  local status
  while status=$(curl -s -m 30 -o /dev/null -w '%{http_code}' "$influx/$1" --data-binary @- <<<"$2") || true; do
    case $status in
      2??) return ;;
      400) echo "InfluxDB refuses some of: $2" >&2; return ;;
      *) echo "InfluxDB at $influx answers $status; trying again" >&2; sleep 1 ;;
    esac
  done
}

# The site is taken from the topic, which the broker's ACL guards.
points='
  def tag: gsub("[\\\\\n]"; "_") | gsub("(?<c>[ ,=])"; "\\\(.c)");
  try (
    (.topic | split("/")) as [$root, $site, $device]
    | .payload | fromjson | .readings[] | select([.value, .timeMs] | all(type == "number"))
    | "readings,site=\($site | tag),device=\($device | tag),metric=\(.metric | tag) value=\(.value) \(.timeMs)"
  )'

post query 'q=CREATE DATABASE sites'
mosquitto_sub "$@" -i collector -c -q 1 -t 'tardi/+/+/telemetry' -F %j |
  jq --unbuffered -r "$points" |
  while read -r batch; do
    # What waits already goes into the same request.
    while ((${#batch} < 100000)) && read -t 0 && read -r line; do batch+=$'\n'$line; done
    post 'write?db=sites&precision=ms' "$batch"
  done
