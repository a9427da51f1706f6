# Builds the unchanged Dockerfile with Buildah, and writes product.img. That disk holds the image, a pause image
# for Kubernetes, and the image's /usr/local for running the gateway without a container.
# Arguments: the folder of base.tar, the tarball of tardigrade-gateway, and docs/deploy.
base=$1 tarball=$2 deploy=$3
work=$PWD/work
mkdir -p "$work/context" "$work/npm" "$work/disk"
buildah() { command buildah --root "$work/images" --runroot "$work/run" --storage-driver vfs "$@"; }

container=$(buildah from scratch)
buildah add "$container" "$base/base.tar" /
buildah config --env PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin "$container"
buildah commit --rm --format docker "$container" node:26-bookworm-slim

# During the build, npm uses this machine's registry and certificate authorities.
cp "${SSL_CERT_FILE:-/etc/ssl/certs/ca-certificates.crt}" "$work/npm/authorities.pem"
printf 'registry=%s\ncafile=/usr/local/etc/authorities.pem\n' "$(npm config get registry)" > "$work/npm/npmrc"
cp "$tarball" "$deploy/Dockerfile" "$deploy/tardigrade.yaml" "$work/context"
buildah build --isolation chroot --pull-never --format docker --volume "$work/npm:/usr/local/etc:ro" \
  --tag tardigrade "$work/context" 2>&1
buildah push tardigrade "docker-archive:$work/disk/tardigrade.tar:tardigrade:latest"
cp --archive "$(buildah mount "$(buildah from --pull-never tardigrade)")/usr/local" "$work/disk/local"

echo 'int pause(void); int main(void) { for (;;) pause(); }' | gcc -static -x c -o "$work/pause" -
container=$(buildah from scratch)
buildah add "$container" "$work/pause" /pause
buildah config --entrypoint '["/pause"]' --user 65535 "$container"
buildah commit --rm --format docker "$container" "docker-archive:$work/disk/pause.tar:localhost/pause:1"

mke2fs -q -t ext4 -d "$work/disk" product.img 2G
rm -rf --one-file-system "$work"
