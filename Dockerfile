FROM node:26-slim AS build
WORKDIR /source
COPY . .
RUN npm ci --no-audit --no-fund
RUN npm pack --pack-destination /tmp
RUN npm install --global --prefix /opt/conclave --no-audit --no-fund /tmp/conclave-*.tgz

FROM node:26-slim
COPY --from=build /opt/conclave /opt/conclave
COPY container/health.js /opt/conclave/health.js
# Volumes inherit the owner of the directories that they cover.
RUN install -d -o node -g node -m 0700 /etc/conclave /var/lib/conclave
ENV NODE_ENV=production
# On a machine with little memory, V8 would otherwise collect garbage more often.
ENV NODE_OPTIONS=--max-semi-space-size=16
# glibc would otherwise keep free memory for each thread.
ENV MALLOC_ARENA_MAX=1
ENV PATH=/opt/conclave/bin:/usr/local/bin:/usr/bin:/bin
ENV CONCLAVE_CONFIG=/etc/conclave/cluster.config.json
ENV CONCLAVE_DATA=/var/lib/conclave/data
USER node
WORKDIR /var/lib/conclave
VOLUME ["/var/lib/conclave"]
HEALTHCHECK --interval=10s --timeout=5s --start-period=60s CMD ["node", "/opt/conclave/health.js"]
ENTRYPOINT ["conclave"]
CMD ["node"]
