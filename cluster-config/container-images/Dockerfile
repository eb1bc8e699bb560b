ARG BASE_IMAGE
FROM $BASE_IMAGE AS common
ARG TARGETARCH EXTRA_PACKAGES DEBIAN_FRONTEND=noninteractive
# The directory may hold several versions; the newest is installed.
RUN --mount=type=bind,source=packages,target=/packages \
    found=$(ls -v /packages/weft_*_"$TARGETARCH".deb) \
    && apt-get update \
    && apt-get install -y --no-install-recommends "$(echo "$found" | tail -n 1)" tini $EXTRA_PACKAGES \
    && apt-get clean && rm -rf /var/lib/apt/lists/* \
    && useradd --create-home --uid 1001 weft
ENV LANG=C.UTF-8
# weft does not reap orphans.
ENTRYPOINT ["tini", "--"]

FROM common AS node
RUN apt-get update \
    && apt-get install -y --no-install-recommends etcd-server \
    && apt-get clean && rm -rf /var/lib/apt/lists/*
EXPOSE 5070 5090 5095
CMD ["weft", "node", "--from-env"]

FROM common AS client
RUN apt-get update \
    && apt-get install -y --no-install-recommends git-lfs openssh-client \
    && apt-get clean && rm -rf /var/lib/apt/lists/*
USER 1001:1001
WORKDIR /home/weft
CMD ["bash"]
