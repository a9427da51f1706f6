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
#     --data-urlencode 'q=SELECT mean(value) FROM reading GROUP BY site, metric'
#
# While the broker is away the sites keep their readings; while this script is, the broker does; while
# InfluxDB is, this script waits. What is in the pipe when the script is killed is missing here. To fill such
# a hole, post the file of `tardi export FILE --format influx --resolution raw --site NAME`, which has the same
# points. If InfluxDB has authentication, set INFLUX_LOGIN to USER:PASSWORD.
set -euo pipefail
influx=${INFLUX_URL:-http://127.0.0.1:8086}

login() {
  [[ -z ${INFLUX_LOGIN:-} ]] || echo "Authorization: Basic $(printf %s "$INFLUX_LOGIN" | base64 -w0)"
}

post() {
  local status
  while status=$(curl -s -m 30 -o /dev/null -w '%{http_code}' -H @<(login) "$influx/$1" --data-binary @- <<<"$2") || true; do
    case $status in
      2??) return ;;
      400) echo "InfluxDB refuses some of: $2" >&2; return ;;
      401 | 403) echo "InfluxDB refuses the log-in; set INFLUX_LOGIN to USER:PASSWORD" >&2; exit 1 ;;
      *) echo "InfluxDB at $influx answers $status; trying again" >&2; sleep 1 ;;
    esac
  done
}

# The site is taken from the topic, which the broker's ACL guards. InfluxDB keeps one point for each time, so
# the readings of one millisecond are a nanosecond apart.
points='
  def tag: gsub("[\\\\\n]"; "_") | gsub("(?<c>[ ,=])"; "\\\(.c)");
  def readings: try (
    (.topic | split("/")) as [$root, $site, $device]
    | .payload | fromjson | .readings[] | select([.value, .timeMs] | all(type == "number"))
    | .series = "reading,device=\($device | tag),metric=\(.metric | tag),site=\($site | tag)"
    | .unit |= if . == "" then "" else ",unit=\(tostring | tojson)" end
  );
  foreach (inputs | readings) as $it ({};
    .[$it.series] |= [$it.timeMs, if .[0] == $it.timeMs then .[1] + 1 else 1000000 end];
    "\($it.series) value=\($it.value)\($it.unit) \($it.timeMs)\(.[$it.series][1] | tostring[1:])"
  )'

post query 'q=CREATE DATABASE sites'
mosquitto_sub "$@" -i collector -c -q 2 -t 'tardi/+/+/telemetry' -F %j |
  jq --unbuffered -nr "$points" |
  while read -r batch; do
    # What waits already goes into the same request.
    while ((${#batch} < 100000)) && read -t 0 && read -r line; do batch+=$'\n'$line; done
    post 'write?db=sites' "$batch"
  done
