/** The boxes of a site, where the gateway shares one: a sentence, and a row a box. */
import type { AskedBox } from "../../cluster/members/site-boxes.ts";
import type { DeviceSummary } from "../../model/service/devices.ts";
import { nowMs } from "../clock.ts";
import { countText } from "../format.ts";
import { boxesOf, copiesWords, placeWords, siteWords, type Words } from "../site-words.ts";
import { useStore } from "../store.ts";
import { Prose, TableHead } from "./parts.tsx";

function Said({ words }: { readonly words: Words }) {
  return (
    <span class={`said ${words.mood}`}>
      <Prose text={words.text} />
    </span>
  );
}

/** For the first view: how the site is, and the way to its boxes. */
export function SiteLine() {
  const { model } = useStore();
  const site = boxesOf(model);
  if (site === undefined) return null;
  return (
    <p class="site" role="status">
      <Said words={siteWords(site, nowMs())} /> <a href="#/gateway">See the nodes</a>
    </p>
  );
}

export function Boxes() {
  const { model } = useStore();
  const site = boxesOf(model);
  if (site === undefined) return null;
  const { boxes } = site;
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
          {boxes.map((box) => (
            <tr key={box.gateway} data-box={box.gateway}>
              <th scope="row">
                {box.gateway} <small>{box.gateway === own ? "this node" : box.address}</small>
              </th>
              <td>
                <Said words={roleWords(box)} />
                {box.status?.gateway?.forwards ? ", forwarding" : ""}
              </td>
              <td>
                <Said words={copiesWords(box, boxes, nowMs())} />
              </td>
              <td>{box.status?.gateway === undefined ? "–" : countText(box.status.gateway.serves)}</td>
            </tr>
          ))}
        </tbody>
      </table>
      <h2>This node</h2>
    </>
  );
}

/** Undefined: it does not answer. */
function roleWords({ status, isWitness }: AskedBox): Words {
  const role = status?.node.role;
  if (role === undefined) return { mood: "bad", text: "no answer" };
  if (isWitness) return { mood: "plain", text: "witness" };
  // Its store runs elsewhere.
  if (role === "") return { mood: "plain", text: "online" };
  return role === "leader" ? { mood: "good", text: "leader" } : { mood: "plain", text: "follower" };
}

export function DevicePlace({ device }: { readonly device: DeviceSummary }) {
  const { model } = useStore();
  const site = boxesOf(model);
  const own = model.info?.shared?.gateway;
  if (site === undefined || own === undefined) return null;
  return (
    <p class="site">
      <Said words={placeWords(device, { own, site, nowMs: nowMs() })} />
    </p>
  );
}
