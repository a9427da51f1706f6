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
EXPOSE 8883 8443
# The check sends no secret, and must work with any certificate.
HEALTHCHECK --start-period=1h CMD ["node", "-e", "https.get('https://127.0.0.1:8443/healthz', { rejectUnauthorized: false }, ({ statusCode }) => process.exit(statusCode === 200 ? 0 : 1))"]
ENTRYPOINT ["tardi"]
CMD ["gateway", "run"]
