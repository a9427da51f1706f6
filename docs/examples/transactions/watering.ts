// Opens a valve, then starts the pump. The pump refuses, so the valve is closed, even after a crash.
import {
  eventLog,
  folderStore,
  inProcess,
  openCoordinator,
  participant,
  Refusal,
} from "tardigrade/transactions";

const store = await folderStore("watering");
const valve = participant<string>({
  store,
  name: "valve",
  prepare: ({ data }) => console.log(`open ${data}`),
  abort: ({ data }) => console.log(`close ${data}`),
});
const pump = participant({
  store,
  name: "pump",
  prepare: () => {
    throw new Refusal("the tank is empty");
  },
});

// In other processes: overHttp() with httpListener(), or overMqtt() with serveMqtt().
const coordinator = await openCoordinator({ store, send: inProcess({ valve, pump }) });
const { state, reason } = await coordinator.saga([
  { participant: "valve", data: "bed 3" },
  { participant: "pump" },
]);
console.log(state, reason); // aborted pump: the tank is empty

const events = eventLog({ store });
await events.append("bed 3", [{ type: state, data: reason }]);
const dry = await events.project("bed 3", {
  name: "dry-days",
  initial: 0,
  apply: (days, { type }) => (type === "committed" ? 0 : days + 1),
});
console.log(`dry days: ${dry.state}`);

await Promise.all([coordinator.close(), valve.close(), pump.close()]);
await store.close();
