/** Bugs in the delivery of messages, from a board to the upstream broker. */
import type { Mutant } from "../table.ts";

const NO_LOSS = "test/host/gateway/no-loss.test.ts";
const SERIAL = "test/host/gateway/links/serial-link.test.ts";
const FLOWS = "test/host/io/mqtt-flows.test.ts";

export const ROWS: readonly Mutant[] = [
  {
    name: "wrong CRC table",
    file: "protocols/crc.ts",
    find: "0xedb88320",
    replace: "0xedb88321",
    test: "test/protocols/crc.test.ts",
  },
  {
    name: "an acknowledgement is sent before its message is on disk",
    file: "host/gateway/ingest/ingest.ts",
    find: "    this.totals.accepted += 1;\n    if (!heard)",
    replace:
      '    this.totals.accepted += 1;\n    this.#options.send(session.device, { kind: "durableAck", boot: session.boot, seq: session.seq });\n    if (!heard)',
    test: NO_LOSS,
  },
  {
    name: "deduplication is forgotten",
    file: "host/gateway/ingest/session.ts",
    find: '  if (seq < next) return "duplicate";\n',
    replace: '  if (seq < next) return "accept";\n',
    test: NO_LOSS,
  },
  {
    name: "watermarks are not restored before devices are served",
    file: "host/gateway/gateway.ts",
    find: "ingest.sessions.set(row.id, sessionOf(row));",
    replace: "sessionOf(row);",
    test: NO_LOSS,
  },
  {
    name: "a newer boot is entered without asking whether the older one is complete",
    file: "host/gateway/ingest/session.ts",
    find: '  if (boot > session.boot) return "newerBoot";\n',
    replace: '  if (boot > session.boot && seq === 1) return "accept";\n',
    test: "test/host/gateway/session.test.ts",
  },
  {
    name: "a forwarded packet is sent before it is on disk",
    file: "host/gateway/features/forwarding/forwarder-journal.ts",
    find: "      await this.#file.sync();\n",
    replace: "",
    test: "test/host/gateway/uplink/forwarder-exactly-once.test.ts",
  },
  {
    name: "the forwarder's journal is not held by its folder's folder",
    file: "host/gateway/features/forwarding/forwarder-journal.ts",
    find: "  for (const above of foldersAbove(folder)) await disk.syncFolder(above);\n",
    replace: "",
    test: "test/host/gateway/uplink/forwarder-exactly-once.test.ts",
  },
  {
    name: "the forwarder sends more than the receiver's window",
    file: "host/io/mqtt/qos2-sender.ts",
    find: "Math.min(peer.receiveMax - (line?.liveCount ?? 0), this.#window.size)",
    replace: "this.#window.size",
    test: FLOWS,
  },
  {
    name: "what the receiver refused counts as forwarded",
    file: "host/io/mqtt/qos2-sender.ts",
    find: "if (reason >= REASON.unspecified)",
    replace: "if (reason > 255)",
    test: FLOWS,
  },
  {
    name: "what a receiver took and forgot before its release is not sent again",
    file: "host/io/mqtt/qos2-sender.ts",
    find: '    if (flow.phase !== "release" || flow.topic === "") return;\n',
    replace: "    return;\n",
    test: FLOWS,
  },
  {
    name: "an erase without telling the gateway to wait",
    file: "firmware/system/link.ts",
    find: "eraseAt == NEVER ? LINK_WINDOW_FRAMES : 0",
    replace: "LINK_WINDOW_FRAMES",
    test: "test/boards/native/journal.test.ts",
  },
  {
    name: "a reset forgets the open batch",
    file: "firmware/system/index.ts",
    find: "  if (kept) batchRecover();\n",
    replace: "",
    test: "test/boards/virtual-board.test.ts",
  },
  {
    name: "a gateway does not learn the session of a running device",
    file: "protocols/link.ts",
    find: "      this.#peerSession = frame.session;\n",
    replace: "",
    test: "test/protocols/link.test.ts",
  },
  {
    name: "credits after a hold are said once, whatever happens to the receipt",
    file: "protocols/link.ts",
    find: "    if (this.#raised) this.#receiptDue = true;\n",
    replace: "",
    test: "test/protocols/link.test.ts",
  },
  {
    name: "a serial device keeps its credits while the disk is full",
    file: "host/gateway/ingest/log-appender.ts",
    find: ' && this.log.state === "ok";\n',
    replace: ";\n",
    test: SERIAL,
  },
  {
    name: "a silent serial port is left open",
    file: "host/gateway/links/serial-link.ts",
    find: "    if (nowMs >= open.heardMs + silenceMs) {\n",
    replace: "    if (nowMs < 0) {\n",
    test: SERIAL,
  },
  {
    name: "messages for a device at a serial port go to the broker too",
    file: "host/gateway/layers.ts",
    find: "    if (!links.send(device, message))\n",
    replace: "    links.send(device, message);\n",
    test: SERIAL,
  },
];
