/** The keys of tardigrade.yaml by which a box is found: by other boxes, by commands and by plain devices. */
import { Type } from "typebox";

export const VirtualAddress = Type.Object(
  {
    hook: Type.Array(Type.String({ minLength: 1, maxLength: 1024, pattern: "^[^\\u0000]+$" }), {
      minItems: 1,
      maxItems: 32,
      description:
        "Program and arguments, run without a shell for 5 s at most, with one more: gain, renew (every 2 s while held) or lose (also at each start); see docs/examples/virtual-address",
    }),
  },
  {
    additionalProperties: false,
    description:
      "An address for plain devices, held by one elected box of those that have this key, or by a gateway that is alone; set in this file only",
  },
);

export const Discovery = Type.Object(
  {
    mdns: Type.Boolean({
      default: true,
      description:
        "Announce this box as _tardigrade._tcp and ask for the others, over IPv4; never where its address is loopback",
    }),
    seeds: Type.Array(
      Type.String({ maxLength: 260, pattern: "^(?:[\\w.-]+|\\[[0-9A-Fa-f:]+\\])(?::[0-9]{1,5})?$" }),
      {
        maxItems: 16,
        default: [],
        description:
          "Where else to look: HOST[:PORT], with every address of a name, or an SRV name such as _tardigrade._tcp.example.com",
      },
    ),
  },
  {
    additionalProperties: false,
    description:
      "How a box finds those that have moved; what it finds must show a member's key. By mDNS alone without",
  },
);
