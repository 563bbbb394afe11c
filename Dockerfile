# Run this in a clone or in the installed package: docker build --tag raftkv-tui:VERSION .
FROM node:26-slim AS build
WORKDIR /source
COPY . .
# The package has no sources, and is already built.
RUN if [ -d src ]; then npm ci --no-audit --no-fund && node build/package.mjs /tmp; \
  else npm pkg delete scripts && npm pack --pack-destination /tmp; fi

FROM node:26-slim
COPY --from=build /tmp/raftkv-tui-*.tgz /tmp/
# The group may write, so that a container can run as the owner of its mounted secrets.
RUN npm install --global /tmp/raftkv-tui-*.tgz && rm -r /tmp/raftkv-tui-*.tgz /root/.npm \
  && install -d -o 1000 -g 1000 -m 770 /var/lib/raftkv
# Half of the threads may look up names, so up to four silent names delay no other.
ENV UV_THREADPOOL_SIZE=10
USER 1000:1000
WORKDIR /etc/raftkv
VOLUME /var/lib/raftkv
EXPOSE 7000
ENTRYPOINT ["raftkv-tui"]
CMD ["node", "--config", "/etc/raftkv/node.json"]
