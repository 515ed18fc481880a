# The configuration of a node. `reknit serve --help` lists all keys, and `reknit serve --check-config FILE` checks this file.

# A single node for clients on this host. To form a cluster, remove the # below on each host.
port: 8080

# node_id: node1                       # unique; by default the name of the host
# bind_address: 0.0.0.0                # listen on all addresses
# advertise_address: 10.0.0.1:8080     # where the other nodes reach this one
# seed_nodes: [10.0.0.1:8080, 10.0.0.2:8080, 10.0.0.3:8080]
# tokens_file: /etc/reknit/tokens      # clients on other hosts need a token; `reknit token NAME` creates one

# Certificates protect the tokens and the connections between nodes. `reknit cert create node1 --host 10.0.0.1` creates them.
# tls_authority: /etc/reknit/ca.pem
# tls_certificate: /etc/reknit/node1.pem
# tls_key: /etc/reknit/node1-key.pem
