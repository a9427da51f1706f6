import { openService } from "tardigrade/services";

// Some node of the site has `{ name: scale, urls: [...], announce: true }` among its proxy's services.
const scale = await openService({ data: "data", name: "scale", policies: { timeoutMs: 2000 } });
try {
  const answer = await scale.fetch("/weight");
  console.log(await answer.text(), "from one of", scale.instances);
} finally {
  await scale.close();
}
