// @module-tag hunt
// @module-tag long
// @module-tag release
import { testEveryOrder } from "../../../../../support/orders/every-order.ts";

testEveryOrder("tasmota");
