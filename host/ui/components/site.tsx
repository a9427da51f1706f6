/** The nodes of a site, where the gateway shares one: a sentence, and a row a node. */
import type { AskedNode } from "../../cluster/members/site-nodes.ts";
import type { DeviceSummary } from "../../model/service/devices.ts";
import { nowMs } from "../clock.ts";
import { countText } from "../format.ts";
import { copiesWords, nodesOf, placeWords, siteWords, type Words } from "../site-words.ts";
import { useStore } from "../store.ts";
import { Prose, TableHead } from "./parts.tsx";

function Said({ words }: { readonly words: Words }) {
  return (
    <span class={`said ${words.mood}`}>
      <Prose text={words.text} />
    </span>
  );
}

/** For the first view: how the site is, and the way to its nodes. */
export function SiteLine() {
  const { model } = useStore();
  const site = nodesOf(model);
  if (site === undefined) return null;
  return (
    <p class="site" role="status">
      <Said words={siteWords(site, nowMs())} /> <a href="#/gateway">See the nodes</a>
    </p>
  );
}

export function Nodes() {
  const { model } = useStore();
  const site = nodesOf(model);
  if (site === undefined) return null;
  const { boxes: nodes } = site;
  const own = model.info?.shared?.gateway;
  return (
    <>
      <h2>Nodes of {site.site}</h2>
      <p class="site" role="status">
        <Said words={siteWords(site, nowMs())} />
      </p>
      <table class="plain boxes">
        <TableHead columns={["Node", "Role", "Replica", "Devices"]} />
        <tbody>
          {nodes.map((node) => (
            <tr key={node.gateway} data-node={node.gateway}>
              <th scope="row">
                {node.gateway} <small>{node.gateway === own ? "this node" : node.address}</small>
              </th>
              <td>
                <Said words={roleWords(node)} />
                {node.status?.gateway?.forwards ? ", forwarding" : ""}
              </td>
              <td>
                <Said words={copiesWords(node, nodes, nowMs())} />
              </td>
              <td>{node.status?.gateway === undefined ? "–" : countText(node.status.gateway.serves)}</td>
            </tr>
          ))}
        </tbody>
      </table>
      <h2>This node</h2>
    </>
  );
}

/** Undefined: it does not answer. */
function roleWords({ status, isWitness }: AskedNode): Words {
  const role = status?.node.role;
  if (role === undefined) return { mood: "bad", text: "no answer" };
  if (isWitness) return { mood: "plain", text: "witness" };
  // Its store runs elsewhere.
  if (role === "") return { mood: "plain", text: "online" };
  return role === "leader" ? { mood: "good", text: "leader" } : { mood: "plain", text: "follower" };
}

export function DevicePlace({ device }: { readonly device: DeviceSummary }) {
  const { model } = useStore();
  const site = nodesOf(model);
  const own = model.info?.shared?.gateway;
  if (site === undefined || own === undefined) return null;
  return (
    <p class="site">
      <Said words={placeWords(device, { own, site, nowMs: nowMs() })} />
    </p>
  );
}
