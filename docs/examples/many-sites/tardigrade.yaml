# One of the sites; see collect.sh. Of several boxes one forwards at a time.
site: north
forward:
  url: mqtt://central.example:1884
  username: north
  passwordEnv: FORWARD_PASSWORD
