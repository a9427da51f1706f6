/**
 * Replaces a node as `tardi start` does, and survives Ctrl-C as it does. `replaceNode` runs the current script
 * again with the arguments `cluster ...`. In that role the script presses Ctrl-C itself: it sends SIGINT to
 * the process group of its parent, as a terminal would. So the signal always arrives in mid-command.
 */
import { replaceNode } from "../../host/simulation/workloads/demo/joined-nodes.ts";

if (process.argv[2] === "cluster") {
  process.kill(-process.ppid, "SIGINT");
  console.log(JSON.stringify({ invitation: "invitation" }));
} else {
  let isInterrupted = false;
  process.on("SIGINT", () => {
    isInterrupted = true;
  });
  const node = { name: "gateway-2", folder: process.cwd(), memberPort: 0, httpPort: 0 };
  await replaceNode(node, { host: { ...node, name: "gateway-1" } });
  console.log(isInterrupted ? "replaced despite Ctrl-C" : "replaced");
}
