/** Bugs in what one sender can do to a server and to other senders. */
import type { Mutant } from "../table.ts";

export const ROWS: readonly Mutant[] = [
  {
    name: "a discovery message can name another device's topic",
    file: "host/gateway/access/acl.ts",
    find: "!mayName(client, named)",
    replace: "false",
    test: "test/host/server/grants.test.ts",
  },
  {
    name: "a viewer hears the responses of operators",
    file: "host/gateway/access/acl.ts",
    find: 'asks(client, topic.slice(start.length)) === "route"',
    replace: "true",
    test: "test/host/server/grants.test.ts",
  },
  {
    name: "clients hear what nodes ask each other",
    file: "host/gateway/access/acl.ts",
    find: "to === NODES_ONLY",
    replace: "false",
    test: "test/host/gateway/site/any-node.test.ts",
  },
  {
    name: "a will escapes the rules through a restart",
    file: "host/broker/connection.ts",
    find: "client.decide(will) === undefined",
    replace: "false",
    test: "test/host/broker/restart.test.ts",
  },
  {
    name: "a message whose handler has thrown counts as stored",
    file: "host/io/boundary.ts",
    find: "hold?.(refusal);",
    replace: "",
    test: "test/host/io/boundary.test.ts",
  },
  {
    name: "a slow client never lets the others go first",
    file: "host/broker/connection.ts",
    find: "> TURN_MS",
    replace: "> 1e9",
    test: "test/host/io/boundary.test.ts",
  },
  {
    name: "an uplink collects a packet of any size",
    file: "host/io/mqtt/connect.ts",
    find: "  limitPackets(client, payloadBytesMax);",
    replace: "",
    test: "test/host/io/boundary.test.ts",
  },
  {
    name: "CBOR may contain itself",
    file: "host/io/outside-cbor.ts",
    find: "EXPANDING_TAGS.has(count)",
    replace: "false",
    test: "test/host/io/boundary.test.ts",
  },
  {
    name: "a sender can bring any number of slow templates",
    file: "host/io/template-budget.ts",
    find: "> SAVED_MS_MAX",
    replace: "> 1e9",
    test: "test/host/io/templates.test.ts",
  },
  {
    name: "a message that cannot be encoded ends the gateway",
    file: "host/gateway/layers.ts",
    find: "= guarded(sealedLinks",
    replace: "= ((send, _entrance) => send)(sealedLinks",
    test: "test/host/gateway/commands/control.test.ts",
  },
  {
    name: "the broker keeps sending retained messages to a client that has left",
    file: "host/broker/client-subscriptions.ts",
    find: "session.link === this.#link && ",
    replace: "",
    test: "test/host/broker/leaving-client.test.ts",
  },
  {
    name: "the boundary lets an error through",
    file: "host/io/boundary.ts",
    find: "    } catch (error) {\n",
    replace: "    } catch (error) {\n      throw error;\n",
    test: "test/host/io/boundary.test.ts",
  },
];
