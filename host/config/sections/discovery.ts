/** The keys of tardigrade.yaml by which a node is found: by other nodes, by commands and by plain devices. */
import { Type } from "typebox";

export const VirtualAddress = Type.Object(
  {
    hook: Type.Array(Type.String({ minLength: 1, maxLength: 1024, pattern: "^[^\\u0000]+$" }), {
      minItems: 1,
      maxItems: 32,
      description:
        "Program and arguments that move the address. It runs without a shell for at most 5 s, with one " +
        "extra argument: gain, renew (every 2 s while the address is held) or lose (also at each start). " +
        "See docs/examples/virtual-address",
    }),
  },
  {
    additionalProperties: false,
    description:
      "A floating IP address for third-party devices. It is held by one elected node among those with " +
      "this setting, or by a single gateway. It can be set only in the configuration file",
  },
);

export const Discovery = Type.Object(
  {
    mdns: Type.Boolean({
      default: true,
      description:
        "Announce this node as _tardigrade._tcp and search for other nodes by mDNS over IPv4. It is never " +
        "used if the node has a loopback address",
    }),
    seeds: Type.Array(
      Type.String({ maxLength: 260, pattern: "^(?:[\\w.-]+|\\[[0-9A-Fa-f:]+\\])(?::[0-9]{1,5})?$" }),
      {
        maxItems: 16,
        default: [],
        description:
          "Other places to search for nodes: HOST[:PORT] (all addresses of the host are tried), or an SRV " +
          "name such as _tardigrade._tcp.example.com",
      },
    ),
  },
  {
    additionalProperties: false,
    description:
      "How a node finds other nodes whose address has changed (default: mDNS only). A node that is found " +
      "must prove that it is a member",
  },
);
