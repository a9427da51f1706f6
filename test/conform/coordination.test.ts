// @module-tag slow
import { clusterSubject, memorySubject } from "../support/cluster/coordination-subjects.ts";
import { etcdSubject } from "../support/cluster/etcd-subject.ts";
import { IS_HUNT } from "../support/tier.ts";
import { coordinationSuite } from "./coordination-suite.ts";

coordinationSuite("three nodes of the store", clusterSubject);
coordinationSuite("in memory", memorySubject);
// In real time it takes more than a minute; test/peers/etcd-store.test.ts has the short form.
if (IS_HUNT) coordinationSuite("etcd", etcdSubject);
