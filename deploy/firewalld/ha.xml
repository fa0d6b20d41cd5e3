<?xml version="1.0" encoding="utf-8"?>
<service>
  <short>HaCluster</short>
  <description>Communication between the nodes of an HaCluster cluster. Allow it only from the other nodes.</description>
  <port protocol="tcp" port="5490"/>
</service>
