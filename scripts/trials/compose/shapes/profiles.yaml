# As in DataHub's stack: every service has a profile, and extends a definition in another file.
services:
  broker:
    extends: {file: quickstart.yaml, service: broker}
    profiles: [backend]
  frontend: {image: no-such-image, profiles: [frontend]}
