ARG BASE_IMAGE
FROM ${BASE_IMAGE}
COPY tariffc.awk /srv/lib/
COPY tariffc /srv/bin/
RUN --mount=type=bind,source=selftest,target=/selftest --mount=type=tmpfs,target=/tmp --network=none /selftest
