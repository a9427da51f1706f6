/** Debian's Redis and ZooKeeper on loopback. */
import { writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { installDebianPackages } from "../../scripts/testing/debian.ts";
import { Child } from "../support/child.ts";

const ZOOKEEPER = "/usr/share/java/zookeeper.jar";

export function startRedis(folder: string, port: number): Promise<Child> {
  installDebianPackages([{ name: "redis-server", proof: "/usr/bin/redis-server" }]);
  const args = ["--port", `${port}`, "--bind", "127.0.0.1", "--dir", folder, "--save", ""];
  return serving(new Child("redis", "/usr/bin/redis-server", args), port, ["PING\r\n", "PONG"]);
}

/** Installs ZooKeeper if it is missing. That blocks this process, so call it before a timeout starts. */
export function installZooKeeper(): void {
  installDebianPackages([
    { name: "default-jre-headless", proof: "/usr/bin/java" },
    { name: "libzookeeper-java", proof: ZOOKEEPER },
  ]);
}

export function startZooKeeper(folder: string, port: number): Promise<Child> {
  installZooKeeper();
  const config = join(folder, "zoo.cfg");
  writeFileSync(
    config,
    `tickTime=500\ndataDir=${join(folder, "zoo")}\nclientPort=${port}\nclientPortAddress=127.0.0.1\n`,
  );
  const java = ["-Xmx128m", "-XX:+UseSerialGC", "-Dzookeeper.admin.enableServer=false", "-cp", ZOOKEEPER];
  return serving(
    new Child("zookeeper", "/usr/bin/java", [
      ...java,
      "org.apache.zookeeper.server.ZooKeeperServerMain",
      config,
    ]),
    port,
    ["srvr", "Zookeeper version"],
  );
}

/** ZooKeeper takes connections before it serves them. */
async function serving(
  child: Child,
  port: number,
  [question, answer]: readonly [string, string],
): Promise<Child> {
  const answers = (): Promise<boolean> =>
    new Promise((resolve) => {
      const socket = connect(port, "127.0.0.1", () => socket.write(question));
      const end = (said?: unknown): void => {
        socket.destroy();
        resolve(String(said).includes(answer));
      };
      socket.setTimeout(1000, end).on("data", end).on("error", end).on("close", end);
    });
  while (!(await answers())) {
    if (child.obituary !== undefined) throw new Error(child.obituary);
    await sleep(50);
  }
  return child;
}
