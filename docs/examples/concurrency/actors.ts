// A meter's lines arrive in pieces. After a garbled line, the parser actor is restarted.
import { isMainThread } from "node:worker_threads";
import { actorSystem, actorThreads } from "tardigrade/actors";

export function meter() {
  let rest = "";
  let watts = 0;
  return {
    data(piece: string) {
      const lines = (rest + piece).split("\n");
      rest = lines.pop() ?? "";
      for (const line of lines) watts = JSON.parse(line).watts;
    },
    watts: () => watts,
  };
}

if (isMainThread) {
  const system = actorSystem({ onFailure: (_, name) => console.log(`${name} restarts`) });
  const ref = system.spawn(meter, undefined, { on: actorThreads(import.meta.url) });
  for (const piece of ["#?\n#", '{"watts":', "1200}\n"]) ref.tell("data", piece);
  console.log(`${await ref.ask("watts", undefined, { timeoutMs: 60_000 })} W`);
  await system.stop();
}
