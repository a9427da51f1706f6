# npm run pack:small && cp build/packages/tardigrade-gateway-*.tgz docs/deploy
# docker build --tag tardigrade docs/deploy
# An image that also compiles firmware, or runs a fleet server, takes the tarball of `npm pack` instead.
FROM node:26-bookworm-slim
RUN --mount=type=bind,target=/context npm install --global /context/tardigrade-*.tgz \
 && npm cache clean --force \
 && install --directory --owner node --group node /data
# Every command finds it here.
WORKDIR /etc/tardigrade
COPY tardigrade.yaml .
ENV XDG_CACHE_HOME=/tmp
USER 1000:1000
VOLUME /data
EXPOSE 1883 8080
HEALTHCHECK --start-period=1h CMD ["node", "-e", "fetch('http://127.0.0.1:8080/healthz').then(({ ok }) => process.exit(ok ? 0 : 1))"]
ENTRYPOINT ["tardi"]
CMD ["gateway", "run"]
