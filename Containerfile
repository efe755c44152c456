# Builds Isochron from the source, and runs the demo. Docker takes the same arguments.
#   podman build -t isochron -f Containerfile .
#   podman run -it --name isochron isochron
# packaging/Containerfile makes a small image from a package instead.
FROM debian:12 AS packages
# A change of the source does not install the packages again.
COPY scripts/setup scripts/lib.sh /opt/isochron/scripts/
RUN /opt/isochron/scripts/setup --add less procps

# The development container (.devcontainer) has all tools, and mounts the checkout.
FROM packages AS development
RUN /opt/isochron/scripts/setup --add chrony prometheus \
    && /opt/isochron/scripts/setup \
    && /opt/isochron/scripts/setup --add ca-certificates curl iproute2 netbase sudo xz-utils \
    && useradd --create-home --shell /bin/bash developer \
    && echo 'developer ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/developer
ENV LANG=C.UTF-8
USER developer

FROM packages
RUN useradd --create-home isochron && chown isochron /opt/isochron
COPY --chown=isochron . /opt/isochron
USER isochron
WORKDIR /opt/isochron
ENV LANG=C.UTF-8 PATH=/opt/isochron/build/release/cli:$PATH
# Without a terminal, this builds and runs the tour.
RUN CCACHE_DISABLE=1 scripts/demo </dev/null
CMD ["scripts/demo"]
