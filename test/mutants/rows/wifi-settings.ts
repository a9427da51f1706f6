/** Bugs in the change of a Wi-Fi board's settings, and in its self-test. */
import type { Mutant } from "../table.ts";

const CHANGE = "test/boards/component/wifi-change.test.ts";

export const ROWS: readonly Mutant[] = [
  {
    name: "Wi-Fi settings: a board takes them without TLS",
    file: "firmware/component/ports/remote-wifi.c",
    find: "!uses_tls(board.settings) || ",
    replace: "",
    test: CHANGE,
  },
  {
    name: "Wi-Fi settings: a change turns TLS off",
    file: "firmware/component/ports/remote-wifi.c",
    find: "!uses_tls(&other) || ",
    replace: "",
    test: CHANGE,
  },
  {
    name: "Wi-Fi settings: any tag is accepted",
    file: "firmware/component/ports/remote-wifi.c",
    find: "difference == 0",
    replace: "true",
    test: CHANGE,
  },
  {
    name: "Wi-Fi settings: an old order works again",
    file: "firmware/component/ports/remote-wifi.c",
    find: "  renew_ticket();\n  memcpy",
    replace: "  memcpy",
    test: CHANGE,
  },
  {
    name: "Wi-Fi settings: a trial never ends",
    file: "firmware/component/ports/remote-wifi.c",
    find: "now_us >= trial_ends_us",
    replace: "false",
    test: CHANGE,
  },
  {
    name: "Wi-Fi settings: Improv saves during a trial",
    file: "firmware/component/ports/remote-wifi.c",
    find: "if (state != READY) is_locked = false;",
    replace: "",
    test: CHANGE,
  },
  {
    name: "Wi-Fi settings: a board sleeps during a trial",
    file: "firmware/component/power.c",
    find: "TARDI_USES_MQTT && component_link_is_needed()",
    replace: "false",
    test: CHANGE,
  },
  {
    name: "Wi-Fi settings: a save erases the only copy",
    file: "firmware/component/ports/settings-sectors.h",
    find: "if (!clear_spare(sectors) ||",
    replace: "if (sectors->erase(sectors->spare) != 0 ||",
    test: CHANGE,
  },
  {
    name: "Wi-Fi settings: a restart hides that they were kept",
    file: "host/client/wifi-client.ts",
    find: "confirmed?.fingerprint.equals(answer.fingerprint)",
    replace: "false",
    test: CHANGE,
  },
  {
    name: "Wi-Fi settings: an operator may change them",
    file: "host/gateway/operations/table.ts",
    find: 'return "admin";',
    replace: 'return "operator";',
    test: "test/boards/component/wifi-commands.test.ts",
  },
  {
    name: "Wi-Fi settings: the uplink may change them",
    file: "host/gateway/features/forwarding/live/requests.ts",
    find: 'role === "admin"',
    replace: "false",
    test: "test/host/gateway/uplink/live.test.ts",
  },
  {
    name: "Wi-Fi settings: mosquitto lets an operator change them",
    file: "host/gateway/access/acl.ts",
    find: 'person.role === "operator"',
    replace: "false",
    test: "test/host/gateway/access/access-brokers.test.ts",
  },
  {
    name: "Wi-Fi check: a late output passes",
    file: "host/develop/board-check/wifi-checks.ts",
    find: "Math.abs(ms - LIMIT_MS) > LATE_MS_MAX",
    replace: "false",
    test: "test/boards/component/wifi-check.test.ts",
  },
];
