// @module-tag hunt
/**
 * The files of docs/deploy under real Kubernetes, Docker and systemd, each in a fresh QEMU guest. A meter
 * outside the guest records what the gateway acknowledges. The tests of one guest build on each other.
 * The hunt's seed chooses the guest.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { freePort } from "../../host/io/free-ports.ts";
import { Guest } from "../support/environments/guest.ts";
import { DEPLOY, guestDisks } from "../support/environments/guest-disks.ts";
import { Cluster } from "../support/environments/kubernetes.ts";
import { EXPORT, METER_RULE, Meter, PASSWORD } from "../support/environments/meter.ts";
import { drawVariants } from "../support/tier.ts";

const [GUEST] = drawVariants(["kubernetes", "compose", "systemd"] as const);
const timeout = 3_600_000;
const ADD_ADMIN = "user add admin --role admin --password-stdin";

const deployed = (name: string): string => readFileSync(join(DEPLOY, name), "utf8");

describe.runIf(GUEST === "kubernetes")("kubernetes.yaml", { timeout }, () => {
  const POD = "pod/tardigrade-0";
  const NODE_PORT = 31_883;
  const VOLUME = {
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: { name: "disk" },
    spec: {
      capacity: { storage: "8Gi" },
      accessModes: ["ReadWriteOnce"],
      // Unlike a hostPath, a local volume is given to the pod's fsGroup, as a cloud's disk is.
      local: { path: "/srv" },
      nodeAffinity: {
        required: {
          nodeSelectorTerms: [{ matchExpressions: [{ key: "kubernetes.io/os", operator: "Exists" }] }],
        },
      },
    },
  };
  let cluster: Cluster;
  let meter: Meter;
  const kubectl = (line: string): Promise<string> => cluster.kubectl(...line.split(" "));
  const inPod = (script: string): Promise<string> => cluster.kubectl("exec", POD, "--", "sh", "-c", script);
  const rolledOut = (): Promise<string> => kubectl("rollout status statefulset tardigrade --timeout=15m");

  beforeAll(async () => {
    const port = await freePort();
    cluster = await Cluster.create(await guestDisks(), { [port]: NODE_PORT });
    await cluster.start(/image: (\S+)/.exec(deployed("kubernetes.yaml"))?.[1] ?? "");
    cluster.write("volume.json", JSON.stringify(VOLUME));
    await kubectl("apply --filename volume.json");
    await kubectl("label namespace default pod-security.kubernetes.io/enforce=restricted");
    await kubectl("create quota team --hard=requests.cpu=1,requests.memory=1Gi,limits.memory=1Gi");
    meter = new Meter(port);
  }, timeout);
  beforeEach(({ onTestFailed }) =>
    onTestFailed(async () => console.error(await kubectl("events"), await kubectl(`logs ${POD}`))),
  );
  afterAll(() => Promise.all([meter?.close(), cluster?.close()]));

  test("it becomes ready in a restricted namespace with a quota, and its root is read-only", async () => {
    cluster.write("password.txt", `${PASSWORD}\n`);
    await kubectl("create secret generic tardigrade --from-file=admin-password=password.txt");
    await cluster.kubectl("apply", "--filename", join(DEPLOY, "kubernetes.yaml"));
    await rolledOut();
    expect(JSON.parse(await kubectl(`get ${POD} --output=json`)).status).toMatchObject({
      initContainerStatuses: [{ restartCount: 0, state: { terminated: { exitCode: 0 } } }],
      containerStatuses: [{ restartCount: 0, started: true, ready: true }],
    });
    await expect(inPod("touch /home/node/file")).rejects.toThrow("Read-only file system");
  });

  test("the gateway knows its pod's memory, and tells a volume from an emptyDir", async () => {
    const log = await kubectl(`logs ${POD}`);
    expect(log).toContain("environment: Kubernetes pod, 1 core, 512 MB, data on disk");
    expect(log).toContain('"defaults":{"limits.pendingMb":4}');
    // Without the variable, only the mounts show that this is a pod.
    expect(await inPod(`unset KUBERNETES_SERVICE_HOST; ${doctorAt("/tmp/data")}`)).toContain(
      "Kubernetes pod, 1 core, 512 MB, data on temporary storage",
    );
  });

  test("a changed ConfigMap applies after a restart", async () => {
    const edited = deployed("kubernetes.yaml")
      .replace("    mqtt: {", `    ${METER_RULE}\n$&`)
      .replace("  ports:", "  type: NodePort\n$&")
      .replace("name: mqtts, port: 8883", `$&, nodePort: ${NODE_PORT}`);
    cluster.write("edited.yaml", edited);
    await kubectl("apply --filename edited.yaml");
    await kubectl("rollout restart statefulset tardigrade");
    await rolledOut();
    expect(await inPod("tardi config get plain.rules")).toContain("meter/{device}");
  });

  test("a second gateway on the volume is refused", async () => {
    await expect(inPod("tardi gateway run")).rejects.toThrow("Process 1 holds /data/gateway/lock");
  });

  test.each<[string, () => Promise<unknown>]>([
    ["deleting the pod", () => kubectl(`delete ${POD}`)],
    ["deleting the pod by force", () => kubectl(`delete ${POD} --force --grace-period=0`)],
    [
      "SIGKILL, which leaves the lock file of process 1",
      async () => {
        const id = await kubectl(`get ${POD} --output=jsonpath={.status.containerStatuses[0].containerID}`);
        await cluster.guest.shell(`ctr -n k8s.io tasks kill --signal KILL ${id.split("//")[1]}`);
      },
    ],
    ["a power cut of the node", () => cluster.guest.cutPower().then(() => cluster.startNode())],
  ])("acknowledged readings survive %s", async (_, fault) => {
    await meter.sendThrough(fault);
    expect(meter.lostFrom(await inPod(EXPORT))).toEqual([]);
  });
});

describe.runIf(GUEST === "compose")("compose.yaml", { timeout }, () => {
  const COMPOSE = "docker compose --project-directory /srv";
  const inspect = (field: string): Promise<string> =>
    guest.shell(`docker inspect --format '{{${field}}}' tardigrade-gateway-1`);
  let guest: Guest;
  let meter: Meter;

  beforeAll(async () => {
    const port = await freePort();
    guest = new Guest(await guestDisks(), { forwards: { [port]: 8883 } });
    await guest.start();
    await guest.write({
      "/srv/compose.yaml": deployed("compose.yaml"),
      "/srv/tardigrade.yaml": deployed("tardigrade.yaml") + METER_RULE,
    });
    await guest.shell(`systemctl enable --now docker
      docker load --input /product/tardigrade.tar
      echo ${PASSWORD} | ${COMPOSE} run --rm -T gateway ${ADD_ADMIN}
      ${COMPOSE} up --detach
      sync`);
    meter = new Meter(port);
  }, timeout);
  afterAll(() => Promise.all([meter?.close(), guest?.close()]));

  test("the container becomes healthy, and the gateway knows its memory", async () => {
    await guest.shell(`${COMPOSE} up --wait`);
    expect(await inspect(".State.Health.Status")).toBe("healthy");
    expect(await guest.shell(`${COMPOSE} logs`)).toContain("container, 1 core, 512 MB, data on disk");
  });

  test("acknowledged readings survive a new container and a power cut", async () => {
    await meter.sendThrough(() => guest.shell(`${COMPOSE} up --detach --force-recreate; sync`));
    await meter.sendThrough(() => guest.cutPower());
    expect(meter.lostFrom(await guest.shell(`${COMPOSE} exec -T gateway sh -c '${EXPORT}'`))).toEqual([]);
  });

  test("a gateway in a second container is refused", async () => {
    await expect(guest.shell(`${COMPOSE} run --rm -T gateway`)).rejects.toThrow("LOG_LOCKED");
  });

  test("a CPU limit is detected, and so is data outside a volume", async () => {
    const run = "docker run --rm --no-healthcheck --cpus 0.9 --memory 300m --entrypoint sh tardigrade";
    expect(await guest.shell(`${run} -c '${doctorAt("/home/node/data")}'`)).toContain(
      "container, 0.9 cores, 300 MB, data on temporary storage",
    );
  });
});

describe.runIf(GUEST === "systemd")("tardigrade.service, with its data on an SD card", { timeout }, () => {
  const AS_SERVICE = "cd /etc/tardigrade; runuser -u tardigrade --";
  let guest: Guest;
  let meter: Meter;

  beforeAll(async () => {
    const port = await freePort();
    guest = new Guest(await guestDisks(), { forwards: { [port]: 8883 } });
    await guest.start();
    await guest.write({
      "/etc/systemd/system/tardigrade.service": deployed("tardigrade.service"),
      "/etc/tardigrade/tardigrade.yaml": `data: /var/lib/tardigrade\nauthority: {}\nmqtt: { host: 0.0.0.0, port: 8883, tls: { cert: auto, key: auto } }\n${METER_RULE}`,
    });
    await guest.shell(`ln -s /product/local/bin/* /usr/local/bin
      printf ',1800M\\n,64M\\n' | sfdisk /dev/mmcblk0
      udevadm settle
      mkfs.ext4 -E nodiscard,assume_storage_prezeroed=1 /dev/mmcblk0p1
      echo /dev/mmcblk0p1 /var/lib/tardigrade ext4 defaults 0 2 >> /etc/fstab
      mount --mkdir /var/lib/tardigrade
      useradd --system --home-dir /var/lib/tardigrade tardigrade
      chown tardigrade /var/lib/tardigrade
      ${AS_SERVICE} sh -c 'echo ${PASSWORD} | tardi ${ADD_ADMIN}'
      systemctl enable --now tardigrade
      sync`);
    meter = new Meter(port);
  }, timeout);
  afterAll(() => Promise.all([meter?.close(), guest?.close()]));

  test("the gateway detects the virtual machine and the card", async () => {
    const log = await guest.shell("journalctl --unit tardigrade --output cat");
    expect(log).toMatch(/environment: virtual machine, 1 core, \d+ MB, data on SD card/);
    expect(log).toContain('"defaults":{"store.syncPauseMs":100}');
  });

  test("a card under a device-mapper volume is detected, and a disk is not taken for one", async () => {
    await guest.shell(`dmsetup create volume --table '0 131072 linear /dev/mmcblk0p2 0'
      mkfs.ext4 -E nodiscard /dev/mapper/volume
      mount /dev/mapper/volume /mnt`);
    expect(await guest.shell(doctorAt("/mnt/data"))).toContain("data on SD card");
    expect(await guest.shell(doctorAt("/srv/data"))).toContain("data on disk");
  });

  test.each<[string, () => Promise<unknown>]>([
    ["a restart", () => guest.shell("systemctl restart tardigrade")],
    ["a hang, which systemd's watchdog ends", () => guest.shell("systemctl kill --signal STOP tardigrade")],
    ["a power cut", () => guest.cutPower()],
  ])("acknowledged readings survive %s", async (_, fault) => {
    await meter.sendThrough(fault);
    expect(meter.lostFrom(await guest.shell(`${AS_SERVICE} sh -c '${EXPORT}'`))).toEqual([]);
  });
});

/** Returns a script that prints the environment of a gateway whose data would be in `folder`. */
function doctorAt(folder: string): string {
  return `cd /; tardi doctor --data ${folder} | grep environment`;
}
