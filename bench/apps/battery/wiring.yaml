battery: { mah: 2500 }
link: { rttMs: 200 }
