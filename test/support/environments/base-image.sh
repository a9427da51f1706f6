# Writes base.tar, which stands in for node:26-bookworm-slim, so that the tests need no image registry.
# Like that image, it is a minimal Debian with Node.js and npm in /usr/local, and the user "node".
# Arguments: the Node.js program, and apt's lists of mirrors.
node=$1
shift

mmdebstrap --variant=essential --include=passwd,libstdc++6,libatomic1 --dpkgopt=force-unsafe-io \
  --dpkgopt='path-exclude=/usr/share/doc/*' --dpkgopt='path-exclude=/usr/share/locale/*' \
  "$(. /etc/os-release && echo "$VERSION_CODENAME")" root "$@"
chroot root useradd --uid 1000 --create-home node
install -D "$node" root/usr/local/bin/node
npm install --global --prefix "$PWD/root/usr/local" npm@11.19.1
tar --create --file base.tar --directory root .
rm -rf --one-file-system root
