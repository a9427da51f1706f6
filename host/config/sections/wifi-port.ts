/** Where a gateway listens for boards with Wi-Fi, unless it is told otherwise. */
export const WIFI_PORT = 7883;
