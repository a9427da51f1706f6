/** The section `gossip` of the configuration. */

import { type Static, Type } from "typebox";
import { GROUP_TOKEN_CHARS_MIN } from "../../../io/tls/token-length.ts";
import type { Path } from "../../../io/yaml/path.ts";
import { closed, ENVIRONMENT_NAME, secret, text, whole } from "../../../io/yaml/schema-parts.ts";

const ADDRESS = "^(?:[\\w.-]{1,120}|\\[[0-9A-Fa-f:]+\\]):[0-9]{1,5}$";

export const GossipSection = Type.Object(
  {
    token: Type.Optional(
      secret("Shared secret of at least 32 random characters, the same on all nodes of the gossip group"),
    ),
    tokenEnv: Type.Optional(
      text("Name of an environment variable that holds the token", { pattern: ENVIRONMENT_NAME }),
    ),
    host: text("Address on which this node listens for gossip", { default: "127.0.0.1" }),
    port: whole("UDP port", { minimum: 1, maximum: 65_535, default: 7400 }),
    advertise: Type.Optional(
      text("HOST:PORT at which other nodes reach this one, if it differs from the listening address", {
        pattern: ADDRESS,
      }),
    ),
    seeds: Type.Array(text("HOST:PORT", { pattern: ADDRESS }), {
      maxItems: 16,
      default: [],
      description: "Some other nodes of the gossip group, as HOST:PORT",
    }),
    name: Type.Optional(
      text(
        "Name of this node, shown after its site's name (default: its name in the site, or the host name)",
        {
          pattern: "^[\\w.-]{1,63}$",
        },
      ),
    ),
  },
  {
    ...closed,
    description:
      "Lets nodes of different sites share which nodes are alive and where each device was last seen; " +
      "`tardi gossip` shows the result",
  },
);

export function checkGossip(
  gossip: Static<typeof GossipSection>,
  add: (path: Path, message: string) => void,
): void {
  if ((gossip.token ?? "").length < GROUP_TOKEN_CHARS_MIN)
    add(
      ["gossip"],
      `gossip needs a token of ${GROUP_TOKEN_CHARS_MIN} random characters or more: openssl rand -hex 16`,
    );
  if (gossip.advertise === undefined && ["0.0.0.0", "::"].includes(gossip.host))
    add(
      ["gossip", "host"],
      `other nodes cannot send to ${gossip.host}: set gossip.host to this node's address, or set gossip.advertise`,
    );
}
