// A worker takes samples. The main thread uploads each full batch, or a partial one after an idle second.
import { isMainThread, Worker, workerData } from "node:worker_threads";
import { attach, select, sharedChannels } from "tardigrade/channels";

type Pipes = { readings: { celsius: number } };

if (isMainThread) {
  const pipes = sharedChannels<Pipes>({ readings: { capacity: 64 } });
  const sampler = new Worker(import.meta.filename, { workerData: pipes.handle });
  pipes.abandonOnExit(sampler, ["readings"]);

  const batch = [];
  let uploaded = 0;
  while (true) {
    const { name, value } = await select(
      { reading: pipes.channels.readings.receiving() },
      { timeoutMs: 1000 },
    );
    if (value !== undefined && batch.push(value) < 100) continue;
    uploaded += batch.splice(0).length; // If you await the upload here, the sampler waits too.
    if (name === "reading" && value === undefined) break;
  }
  console.log(`${uploaded} readings uploaded`);
} else {
  const { readings } = attach<Pipes>(workerData).channels;
  for (let count = 0; count < 250; count += 1) await readings.send({ celsius: 21.5 });
}
